import { formatEndpoint } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { hasPort, isAddress, isLabel, isSureAddress, nameOf, plainNumber } from "../src/formats/cells.js";
import { parseFile } from "../src/list-file.js";

/** Reads a text as the file with this name. The default port is 9. */
async function read(text: string, file = "nodes") {
  const problems: string[] = [];
  const options = { name: "static", file, defaultPort: 9 };
  const listing = await parseFile(text, options, ({ message }) => problems.push(message));
  const instances = listing.filter((entry) => typeof entry !== "string");
  return {
    listed: instances.map(formatEndpoint).join(" "),
    metadata: instances.map((each) => each.metadata),
    problems,
  };
}

const matching = (...patterns: RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));

describe("the names of columns", () => {
  it.each([
    ...["host", "Address", "IP address", "ip", "addr", "Host name", "endpoint", "FQDN", "private_ip"],
    ...["Internal IPv4", "アドレス", "ホスト", "ホスト名", "**Host**", "Host:"],
    ...["server", "node", "target", "name", "machine", "instance", "Servers", "Node name", "hosts"],
    ...["サーバ", "サーバー名", "ノード"],
  ])("the column %s has the hosts", async (name) => {
    expect(await read(`x,${name},port\n1,a,2\n1,b,3\n`)).toMatchObject({ listed: "a:2 b:3", problems: [] });
  });

  it.each(["TCP port", "Port number", "Port No.", "port no", "Port#", "ポート"])(
    "the column %s has the ports",
    async (name) => {
      expect(await read(`host,${name},x\na,2,1\n`)).toMatchObject({ listed: "a:2", problems: [] });
    },
  );

  it("the Japanese names of the columns for traffic become metadata", async () => {
    const { metadata } = await read("host,ゾーン,重み,優先度\na,east,5,1\n");
    expect(metadata).toEqual([{ zone: "east", weight: "5", priority: "1" }]);
  });

  it.each(["port", "アドレス", "privateip", "ホスト", "hosts", "ゾーン", "重み", "優先度"])(
    "a longer name that contains %s is another column",
    (name) => expect([nameOf(`x${name}`), nameOf(`${name}x`)]).toEqual([`x${name}`, `${name}x`]),
  );

  it.each([
    ["host,port,host\na,1,b\n", /columns host .*rename/],
    ["host,port,port\na,1,2\n", /columns port .*rename/],
    ["host,port,zone,zone\na,1,x,y\n", /columns zone .*rename/],
    ["host,port,wieght\na,1,5\n", /wieght.*weight/],
  ])("the header of %j is reported, and the table is read", async (text, problem) => {
    expect(await read(text)).toMatchObject({ listed: "a:1", problems: matching(problem) });
  });

  it.each([
    ["host,http_port\na,81\n", true],
    ["host,open ports\na,81\n", true],
    ["host,x\na,80\n", true],
    ["host,x\na,443\n", true],
    ["host,x\na,65000\n", true],
    ["host,x\na,180\n", false],
    ["host,x\na,123456\n", false],
    ["host,portion\na,81\n", false],
    ["host,weight\na,1000\n", false],
    ["host,x\na:1,8080\n", false],
    ["host,port,x\na,1,8080\n", false],
    ["host,x\na,8080\nb,1\n", false],
  ])("whether %j is reported for a column that may have the ports is %s", async (text, isReported) => {
    expect((await read(text)).problems).toEqual(isReported ? matching(/line 1: .*column 2 may have ports/) : []);
  });
});

describe("a second column that may have the hosts", () => {
  it.each([
    ["host,x\na,db.eu.example.\n", true],
    ["host,x\na,db.example\n", false],
    ["host,x\na,see db.eu.example\n", false],
    ["host,x\na,v1.2.x3\n", false],
    ["host,ip\n10.0.0.7,10.0.0.7\n", false],
    ["host,ip\n10.0.0.7,\n", false],
    ["host,zone\na,db.eu.example\n", false],
    ["name,x,port\na,box,1\n", true],
    ["name,x,port\na,old box,1\n", false],
    ["name,x,port\na,1box,1\n", false],
    ["name,x,port\na,box,1\nb,box,1\n", false],
    ["x,y,port\n10.0.0.7,box,1\n", false],
    ["x,name\n10.0.0.7,box\n", true],
  ])("whether the second column of %j is reported is %s", async (text, isReported) => {
    const report = /but column 2 .* may have them; name the right column host/;
    expect((await read(text)).problems).toEqual(isReported ? matching(report) : []);
  });
});

describe("lines above a header row", () => {
  it.each([
    ["Servers\nserver,port\na,1\n", "a:1", [1]],
    ["Servers\nof today\nserver\n10.0.0.7\n", "10.0.0.7:9", [1, 2]],
    ["Inventory 2024\n2024\nhost,port\na,1\n", "a:1", [1, 2]],
    ["10.0.0.9\nhost,port\na,1\n", "a:1", [1]],
    ["#1 of today\nhost,port\na,1\n", "a:1", []],
    ["host,port\nhost,port\na,1\n", "a:1", []],
    ["host,port\nhost,1\n", "host:1", [] as number[]],
  ])("the text %j lists %j, and reports the lines %j", async (text, listed, lines) => {
    const problems = matching(...lines.map((line) => new RegExp(`line ${line}: .*above the header`)));
    expect(await read(text, "nodes.csv")).toMatchObject({ listed, problems });
  });
});

describe("cells", () => {
  it.each([
    ["7337,00", "7337"],
    ["17.337", "17337"],
    ["7'337.0", "7337"],
    ["7 337", "7337"],
    ["7.05", "7.05"],
    ["117,337", "117,337"],
    ["7,3375", "7,3375"],
  ])("the number %s of a spreadsheet is %s", (cell, number) => {
    expect(plainNumber(cell)).toBe(number);
  });

  it.each([
    ["web-1:80", [hasPort, isSureAddress, isAddress]],
    ["[::1]:80", [hasPort, isSureAddress, isAddress]],
    ["[fd00::1]", [isSureAddress, isAddress]],
    ["db.example.org.", [isAddress]],
    ["db.x", [isAddress]],
    ["12:30", []],
    ["at web:80", []],
    ["web:80s", []],
    ["see db.example", []],
    ["db.example is old", []],
    ["v1.2", []],
    ["12", []],
    ["12a", [isLabel]],
    ["a12", [isLabel]],
    ["No.", [isLabel]],
    ["Host:", [isLabel]],
  ])("the cell %s is of the expected kinds", (cell, kinds) => {
    expect([hasPort, isSureAddress, isAddress, isLabel].filter((is) => is(cell))).toEqual(kinds);
  });
});

describe("rows", () => {
  it.each([
    ["host,port\nfd00::7,1\n[fd00::8],2\n", "[fd00::7]:1 [fd00::8]:2"],
    ["host,port\na:1,1\nb:2,\n", "a:1 b:2"],
    ["host,port\n１０.０.０.７,1\n", "10.0.0.7:1"],
    ["host,port\na,1,,\n", "a:1"],
    ['"host,port"\n"a,1"\n', "a:1"],
    ['"host port"\n"a   1"\n', "a:1"],
    ["host,port\na  1 # old\n", "a:1"],
    ['host,port\n "a" , "1" # old, slow\n', "a:1"],
    ["host,port,note\na # old, slow,1\nb,2# new,x\n", "a:9 b:2"],
    ["host,port,note\na,1,x # old, slow\nb,2,# new, fast\n", "a:1 b:2"],
    ["host;port;a,b\na;1;x,y\n", "a:1"],
    ['"a,b,c";host;port\nx;a;1\n', "a:1"],
    ["host port # old, slow\na 1\n", "a:1"],
    ["+---+\n| host | port |\n+===+\n| a | 1 |\n", "a:1"],
    ['"sep=;"  \nhost;port\na;1\n', "a:1"],
    ["host\tport\tnote\na\t\t1\t\tx\n", "a:1"],
    ["host\t\tport\tnote\na\t1\n", "a:1"],
    ["host\tnote\tport\tx\na\t\t1\n", "a:1"],
    ["IP address\n10.0.0.7\n", "10.0.0.7:9"],
    ["host port  note\na    1     x y\n", "a:1"],
    ["note  host  port\nvery old one  a  1\n", "a:1"],
    ["note  host  port\nvery old\ta\t1\n", "a:1"],
    ["host  port\nlong-name 1 # old\n", "long-name:1"],
    ["  note  host  port\nx       a     1\n", "a:1"],
    ["host      port\na            1\n", "a:1"],
    ["host,port\n", ""],
    ["port,x\n1,a\n", "a:1"],
    ["x,y,port\nweb,10.0.0.7,1\n", "10.0.0.7:1"],
    ["host,,,port\na,,,1\n", "a:1"],
    ["host,port\ntotal:1,\n", "total:1"],
  ])("the table %j lists %j", async (text, listed) => {
    expect(await read(text)).toMatchObject({ listed, problems: [] });
  });

  it.each([
    ["host,weight,zone\na,5# old,x\n", { weight: "5" }],
    ["host,zone,weight\na,rack #b,5\n", { zone: "rack #b", weight: "5" }],
    ["host,zone\na,rack #2\n", { zone: "rack #2" }],
    ["host,zone\na,C#\n", { zone: "C#" }],
    ['host,zone\na,"19"" rack"\n', { zone: '19" rack' }],
    ["host,zone\na,\n", undefined],
  ])("the table %j has the metadata %j", async (text, metadata) => {
    expect((await read(text)).metadata).toEqual([metadata]);
  });

  it.each([
    ["host,port\na,1\nb:1,2\n", /line 3: "b:1:2"/],
    ["host,port\na,1\nb,2,x\n", /line 3: .*more columns/],
    ["Nodes\n***\nhost,port\na,1\n", /line 1: .*above the header/],
    ...["#N/A", "#REF!", "#12", "#", "# "].map((cell) => [
      `x,host,port\n1,a,1\n${cell},b,2\n`,
      /line 3: .*begins with #.*quotation marks/,
    ]),
  ] as [string, RegExp][])("a row of %j is left out, and the report says why", async (text, problem) => {
    expect(await read(text)).toMatchObject({ listed: "a:1", problems: matching(problem) });
  });
});

describe("tables without known names", () => {
  it.each([
    ["x,y\nweb,1\ndb,2\n", "web:1 db:2", /a header row, .* column 1;/],
    ["x,y,z\nweb,10.0.0.7,1\ndb,10.0.0.8,2\n", "10.0.0.7:1 10.0.0.8:2", /a header row, .* column 2;/],
    ["web,10.0.0.7,1\ndb,10.0.0.8,2\n", "10.0.0.7:1 10.0.0.8:2", /like a table, .* column 2;/],
    ["1,10.0.0.7,web\n2,10.0.0.8,db\n", "10.0.0.7:9 10.0.0.8:9", /like a table, .* column 2;/],
    ["10.0.0.7:1,web,64\n10.0.0.8:2,db,32\n", "10.0.0.7:1 10.0.0.8:2", /like a table, .* column 1;/],
    ["a.example,web\nb.example,db\n", "a.example:9 b.example:9", /like a table, .* column 1;/],
    ["10.0.0.7,web # old\n10.0.0.8,db # new\n", "10.0.0.7:9 10.0.0.8:9", /like a table, .* column 1;/],
    ["x,y,z\n1,a.example,2\n2,b.example,3\n", "a.example:2 b.example:3", /a header row, .* column 2;/],
    ["role,server\nweb,alpha\n", "alpha:9", /hosts in column 2, .*name the columns/],
  ])("the text %j lists %j, and reports the guess", async (text, listed, guess) => {
    expect(await read(text)).toMatchObject({ listed, problems: matching(guess) });
  });

  it.each([
    "web,10.0.0.7,10.1.0.7\ndb,10.0.0.8,10.1.0.8\n",
    "10.0.0.7,web,1\n10.0.0.8,db,2\n",
    "8080,10.0.0.7,web\n8081,10.0.0.8,db\n",
    "10.0.0.7,1,2,web\n10.0.0.8,1,2,db\n",
  ])("the text %j is refused, because its hosts or ports are ambiguous", async (text) => {
    await expect(read(text)).rejects.toThrow(/line 1 begins a table.*one host in each line/);
  });

  it.each([
    ["server\nalpha\n", "nodes.csv", "alpha:9"],
    ["server\nalpha\n", "NODES.TSV", "alpha:9"],
    ["server\nalpha\n", "nodes.csv.txt", "server:9 alpha:9"],
    ["server\n", "nodes.csv", ""],
    ["server\n", "nodes", "server:9"],
    ["alpha\n", "nodes.csv", "alpha:9"],
    ["alpha\nserver\n", "nodes.csv", "alpha:9 server:9"],
    ["host\nalpha\n", "nodes", "alpha:9"],
    ["alpha\nhost\nbeta\n", "nodes", "alpha:9 host:9 beta:9"],
    ["a:1\nhost\nb:1\n", "nodes", "a:1 host:9 b:1"],
    ["host,x\nalpha\n", "nodes", "alpha:9"],
    ["server,x\nalpha\n", "nodes", "server:9 x:9 alpha:9"],
    ["server,a.example\n", "nodes.csv", "server:9 a.example:9"],
    ["server,a.example\nalpha,b.example\n", "nodes", "a.example:9 b.example:9"],
    ["host,v1.x\nalpha,v2.x\n", "nodes", "alpha:9"],
  ])("the text %j in the file %s lists %j", async (text, file, listed) => {
    expect((await read(text, file)).listed).toBe(listed);
  });
});

describe("words among hosts", () => {
  it.each("Subtotal GrandTotal totals sum Summe gesamt count average none NaN TBD todo unknown pending".split(" "))(
    "the word %s is left out, and the report says how to list such a machine",
    async (word) => {
      const problems = matching(new RegExp(`line 2: "${word}" .*write it as ${word}:<port>`));
      expect(await read(`a:1\n${word}\n${word}1\nx1${word}\n`)).toMatchObject({
        listed: `a:1 ${word}1:9 x1${word}:9`,
        problems,
      });
    },
  );

  it.each([
    ["web1\nweb2\nalpha\nbeta\n", ["alpha", "beta"]],
    ["web1\nweb2\nalpha\nbeta\ngamma\n", []],
    ["web1\nalpha\n", []],
    ["a.example\nb.example\nlocalhosts\n", ["localhosts"]],
    ["Alpha\n", []],
    ["Alpha\nBeta\n", []],
    ["Alpha\nbeTa\n", ["Alpha"]],
    ["host\nAlpha\nbeta\n", []],
  ])("in %j, the words %j are reported as a possible title", async (text, words) => {
    expect((await read(text)).problems).toEqual(matching(...words.map((word) => new RegExp(`"${word}" .*a title`))));
  });

  it.each([
    ["a,b\nc:1\n", []],
    ["x\na:1,b\nc,d:1\n", [/line 2: .*may be a table.*name the columns.*each host with its port/]],
  ])("the lines %j may be a table only if two have several hosts without a port", async (text, problems) => {
    expect((await read(text)).problems).toEqual(matching(...problems));
  });
});
