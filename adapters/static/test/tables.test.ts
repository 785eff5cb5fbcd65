import { describe, expect, it, onTestFinished, vi } from "vitest";
import { staticDiscovery } from "../src/index.js";
import { read } from "./read-file.js";

const BOTH = "10.0.0.7:7337 10.0.0.8:7337";

describe.each(["nodes", "nodes.csv"])("the file %s", (name) => {
  it.each([
    "server,zone\n10.0.0.7,a\n10.0.0.8,b\n",
    "sep=;\r\nServer;Zone\r\n10.0.0.7;a\r\n10.0.0.8;b\r\n",
    "ＩＰアドレス,ポート番号,ゾーン\n10.0.0.7,７３３７,a\n10.0.0.8,7337,b\n",
    "```csv\nhost,zone\n\u001b[32m10.0.0.7\u001b[0m,a\n10.0.0.8,b\n```\n",
    "#,host,zone\n1,10.0.0.7,a\n2,10.0.0.8,b\n",
    ",,\n,host,zone\n,10.0.0.7,a\n,10.0.0.8,b\n",
    'host,port,zone,2024\n10.0.0.7,"7,337",a,1\n10.0.0.8,7337.0,b,2\n',
    "host,zone # both\n10.0.0.7,a # old, slow\n#10.0.0.9,c\n10.0.0.8,b\n",
    "host\t\tzone\n10.0.0.7\ta\n10.0.0.8\tb\n",
    "| host | zone |\n|---|---|\n| 10.0.0.7 | a |\n| 10.0.0.8 | b |\n",
    "NAME   OS IMAGE    INTERNAL_IP  ZONE\nweb-1  Debian 12   10.0.0.7     a\nweb-2              10.0.0.8     b\n",
    "Name  IPAddress Zone\n----  --------- ----\nweb-1 10.0.0.7  a\nweb-2 10.0.0.8  b\n",
  ])("is read like a clean table, also in UTF-16: %j", async (text) => {
    const listing = [{ metadata: { zone: "a" } }, { metadata: { zone: "b" } }];
    for (const encoding of ["utf8", "utf16le"] as const) {
      expect(await read(name, Buffer.from(`\uFEFF${text}`, encoding))).toMatchObject({
        listed: BOTH,
        listing,
        problems: [],
      });
    }
  });

  it.each([
    ["host,zone\n10.0.0.7,a\n10.0.0.8,b\nTotal,2\n", "line 4"],
    ["host,port\n10.0.0.7,7337\n10.0.0.8,7337\nTotal,14674\n", "line 4"],
    ["host,port\n10.0.0.7,7337\n10.0.0.8,7337\n合計,2\n", "line 4"],
    ["10.0.0.7\n10.0.0.8\nTotal 2\n", "line 3"],
    ["10.0.0.7\n10.0.0.8\nTotal,2\n", "line 3"],
    ["Servers\nhost\n10.0.0.7\n10.0.0.8\n", "line 1"],
    ["Server list\n\nserver,zone\n10.0.0.7,a\n10.0.0.8,b\n", "line 1"],
    ["Servers,\nserver,role\n10.0.0.7,a\n10.0.0.8,b\n", "line 1"],
    ["Ort;Rechner;Rolle\na;10.0.0.7;web\nb;10.0.0.8;db\n", "line 1"],
    ["機器,場所\n10.0.0.7,tokyo\n10.0.0.8,osaka\n", "line 1"],
    ["10.0.0.7,tokyo\n10.0.0.8,osaka\n", "line 1"],
    ["10.0.0.7,t3.micro\n10.0.0.8,t3.micro\n", "line 1"],
    ["host,Anschluss\n10.0.0.7,7400\n10.0.0.8,7400\n", "column 2"],
    ["host,port\n10.0.0.7,\n10.0.0.8,\n10.0.0.9,#N/A\n", "line 4"],
    ["rack,host\n1,10.0.0.7\n2,10.0.0.8\n#3,10.0.0.9\n", "line 4"],
  ])("lists only the hosts of %j, and reports %s", async (text, where) => {
    expect(await read(name, text)).toMatchObject({ listed: BOTH, problems: [expect.stringContaining(where)] });
  });

  it("lists the names below the header server,zone", async () => {
    expect(await read(name, "server,zone\nweb,a\ndb,b\n")).toMatchObject({ listed: "web:7337 db:7337", problems: [] });
  });

  it.each([
    ["VM,Host,Primary IP Address\nweb,esx1,10.0.0.7\ndb,esx2,10.0.0.8\n", "esx1", "2 (host)", "3 (primaryipaddress)"],
    ["Host,DNS Name\nesx1,a.example.com\nesx2,b.example.com\n", "esx1", "1 (host)", "2 (dnsname)"],
    ["hostname,address\nweb,tokyo\ndb,osaka\n", "tokyo", "2 (address)", "1 (hostname)"],
    ["name,ipv4,port\nweb,10.0.0.7,7337\ndb,10.0.0.8,7337\n", "web", "1 (name)", "2 (ipv4)"],
    ["name,Rechner,port\nweb,box1,7337\ndb,box2,7337\n", "web", "1 (name)", "2 (rechner)"],
    ["name,node,port\nweb,box1,7337\ndb,box1,7338\n", "box1", "2 (node)", "1 (name)"],
    ["server,gateway\nweb,10.0.0.1\ndb,10.0.0.1\n", "10.0.0.1", "2 (gateway)", "1 (server)"],
    ["ip,public\n10.0.0.7,\n10.0.0.8,\n10.0.0.9,192.0.2.9\n", "10.0.0.7", "1 (ip)", "2 (public)"],
  ])("says which of two possible columns of %j it takes for the host", async (text, host, taken, other) => {
    const { listing, problems } = await read(name, text);
    expect(listing[0]?.host).toBe(host);
    expect(problems).toEqual([expect.stringContaining(`from column ${taken}, but column ${other} may have them`)]);
  });

  it.each([
    "name,host,gateway,type\nweb,10.0.0.7,10.0.0.1,t3.micro\ndb,10.0.0.8,10.0.0.1,t3.large\n",
    "name,Private IP Address,port\nweb,10.0.0.7,7337\ndb,10.0.0.8,7337\n",
    "name,server\nweb,10.0.0.7\ndb,10.0.0.8\n",
  ])("has only one column that can be the host in %j", async (text) => {
    expect(await read(name, text)).toMatchObject({ listed: BOTH, problems: [] });
  });

  it("is refused if several columns have addresses", () =>
    expect(read(name, "name,inner,outer\nweb,10.0.0.7,192.0.2.7\n")).rejects.toThrow("name the columns host and port"));

  it("reports a word among addresses, and lists it", async () => {
    expect(await read(name, "Inventory\n10.0.0.7\n10.0.0.8\n")).toMatchObject({
      listed: `Inventory:7337 ${BOTH}`,
      problems: [expect.stringContaining("may be a title")],
    });
  });

  it.each([
    "a,1\nb,2\nc,3\nd,4\n",
    "a,1\na,2\na,3\na,4\n",
    "a:1, b:1 # old, slow\nc:1, d:1 # new, fast\n",
    "a:1 # server one\nb:1 # server two\nc:1\ntotal:1\n",
    "a # old, slow\nb # old, slow\nc # old, slow\nd # old, slow\n",
    "a.example,b.example,c.example,d.example\n",
    "10.0.0.1,\n10.0.0.2,\nweb-3,\nlocalhost\n",
  ])("is no table, and lists four hosts: %j", async (text) => {
    expect(await read(name, text)).toMatchObject({ listing: { length: 4 }, problems: [] });
  });
});

it("a CSV file is refused if the column with the host is unknown", () =>
  expect(read("nodes.csv", "Rechner,Ort\nweb1,tokyo\nweb2,tokyo\n")).rejects.toThrow("name the columns host and port"));

it.each([
  ["box,rack\nalpha,east\nbeta,west\n", "box rack alpha east beta west", "may be a table"],
  ["alpha,beta\nalpha,gamma\n", "alpha beta gamma", "may be a table"],
  ["eth0,eth1\n10.0.0.7,10.1.0.7\n", "eth0 eth1 10.0.0.7 10.1.0.7", "may be a table"],
  ["a.example,t3.micro\nb.example,t3.large\n", "a.example t3.micro b.example t3.large", "may be a table"],
  ["BOX\nalpha\nbeta\n", "BOX alpha beta", "may be a title"],
  ["alpha\nbeta\nTotal\n", "alpha beta", "looks like a total"],
  ["server,role\nalpha,web\n", "alpha", "read as a header row"],
])("a file or a variable with %j lists %s, and reports the doubt", async (text, hosts, doubt) => {
  const expected = { listing: hosts.split(" ").map((host) => ({ host })), problems: [expect.stringContaining(doubt)] };
  expect(await read("nodes", text)).toMatchObject(expected);

  vi.stubEnv("TABLE_NODES", text);
  onTestFinished(() => void vi.unstubAllEnvs());
  const problems: string[] = [];
  const discovery = staticDiscovery({ env: "TABLE_NODES", defaultPort: 7337 });
  const listing = await discovery.lookup({ report: ({ message }) => problems.push(message) });
  expect({ listing, problems }).toMatchObject(expected);
});

// The cells are quoted as in RFC 4180, and only where it is needed, as spreadsheets do.
describe.each([",", ";", "\t"])("a table with the separator %j", (separator) => {
  it.each([
    "a, b; c|d",
    "rack #2",
    "C# app",
    '19" rack',
    '"old"',
    "very\n\n# old\nweb",
    "our targets: all",
    "- x",
    "東京",
    "port",
    "10.0.0.9",
    "Total",
    "it's",
    "",
  ])("can have the note %j in any column", async (note) => {
    const cell = note.includes(separator) || /["\n]/.test(note) ? `"${note.replaceAll('"', '""')}"` : note;
    const rows = [
      ["note", "host", "more", "port", "last"],
      [cell, "a", cell, "1", cell],
      [cell, "b", cell, "2", cell],
    ];
    const text = rows.map((row) => `${row.join(separator)}\r\n`).join("");
    expect(await read("nodes.csv", text)).toMatchObject({ listed: "a:1 b:2", problems: [] });
  });
});

it.each(["Servers\nupdated", "Server list\nof today"])(
  "a title of two lines, %j, does not hide a header above names",
  async (title) => {
    const { listed } = await read("nodes.csv", Buffer.from(`${title}\nhost,port\na.example.com,7400\n`));
    expect(listed).toBe("a.example.com:7400");
  },
);
