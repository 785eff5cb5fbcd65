import { getServers } from "node:dns";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatEndpoint } from "@rollcall/core";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createDiscovery } from "../src/discovery.js";
import { type DnsDiscoveryOptions, dnsDiscovery } from "../src/index.js";
import { parseResolvConf, readResolvConf } from "../src/net/resolv-conf.js";
import { a, SERVFAIL } from "./support/replies.js";
import { placesOf, SERVER, World } from "./support/world.js";

describe("a resolv.conf", () => {
  it("a resolv.conf determines the servers and the search domains", () => {
    const text = [
      "# a comment",
      "; another comment",
      "nameserver 10.0.0.53",
      "nameserver fd00::53   # the other one",
      "nameserver fe80::1%eth0",
      "nameserver not-an-address",
      "domain old.example",
      "search\torders.svc.cluster.local svc.cluster.local. .",
      "options ndots:5 timeout:2 rotate use-vc",
      "sortlist 10.0.0.0/255.0.0.0",
    ];
    expect(parseResolvConf(text.join("\r\n"))).toEqual({
      servers: ["10.0.0.53", "fd00::53", "fe80::1%eth0"].map((host) => ({ host, port: 53 })),
      searchDomains: ["orders.svc.cluster.local", "svc.cluster.local.", "."],
      ndots: 5,
      preferTcp: true,
      rotate: true,
    });
  });

  it("an empty resolv.conf means the server of this machine", () => {
    const nothing = { servers: [{ host: "127.0.0.1", port: 53 }], searchDomains: [], ndots: 1, preferTcp: false };
    expect(parseResolvConf("")).toEqual(nothing);
  });

  it.each([
    ["search a.example # b.example", { searchDomains: ["a.example"] }],
    ["search a.example;b.example c.example", { searchDomains: ["a.example"] }],
    ["  search   a.example  a..b  ", { searchDomains: ["a.example"] }],
    ["  nameserver \t 10.0.0.53", { servers: [{ host: "10.0.0.53", port: 53 }] }],
    ["options ndots:12 attempts:10", { ndots: 12, attempts: 5 }],
    ["options ndots:16", { ndots: 15 }],
    ["options no-tld-query", { noTldQuery: true }],
    ["options edns0 ndots:2x xndots:2 attempts:2x xattempts:2", {}],
    ["sortlist rotate", {}],
  ])("the line %j of a resolv.conf changes only %j", (line, changes) => {
    expect(parseResolvConf(line)).toEqual({ ...parseResolvConf(""), ...changes });
  });

  it("the error for a resolv.conf without a valid server quotes each entry", () => {
    expect(() => parseResolvConf("nameserver\nnameserver a b")).toThrow(/IP address, not "" or "a b"/);
  });

  it("the last search or domain line of a resolv.conf counts", () => {
    expect(parseResolvConf("search a.example b.example\ndomain c.example").searchDomains).toEqual(["c.example"]);
  });
});

describe("a resolv.conf", () => {
  const text = "nameserver 10.0.0.53\nsearch a.example\noptions ndots:5\n";

  it.each<[string, string | Buffer]>([
    ["a byte order mark", `\uFEFF${text}`],
    ["UTF-16", Buffer.from(`\uFEFF${text}`, "utf16le")],
    ["line breaks of Windows", text.replaceAll("\n", "\r\n")],
    ["line breaks of old Macs", text.replaceAll("\n", "\r")],
  ])("a resolv.conf with %s is read", async (_, contents) => {
    const path = await file();
    await writeFile(path, contents);
    expect(await readResolvConf(path, "dns(x)")).toEqual(parseResolvConf(text));
  });

  it("a resolv.conf without an IP address of a server is a failure that quotes the entries", async () => {
    const path = await file();
    await writeFile(path, "nameserver dns.example\n");
    const message = expect.stringMatching(/resolv\.conf .*"dns\.example"/);
    await expect(readResolvConf(path, "dns(x)")).rejects.toMatchObject({ code: "MISCONFIGURED", message });
  });

  // resolv.conf(5): LOCALDOMAIN replaces "search", RES_OPTIONS is added to "options".
  it("the variables of the process override a resolv.conf", async () => {
    vi.stubEnv("LOCALDOMAIN", "b.example c.example");
    vi.stubEnv("RES_OPTIONS", "ndots:2 use-vc");
    onTestFinished(() => void vi.unstubAllEnvs());
    const path = await file();
    await writeFile(path, text.trimEnd());
    const said = { searchDomains: ["b.example", "c.example"], ndots: 2, preferTcp: true };
    expect(await readResolvConf(path, "dns(x)")).toMatchObject(said);
  });
});

async function file() {
  const folder = await mkdtemp(join(tmpdir(), "rollcall-dns-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  return join(folder, "resolv.conf");
}

describe("the file of the option resolvConf", () => {
  const options = { name: "orders", port: 7337, type: "A" } as const;
  const good = ({ name }: { name: string }) => (name === "orders.a.example" ? { answers: [a(name, "10.1.0.1")] } : {});

  /** A lookup that reads the file in real time and queries in virtual time. */
  async function places(world: World, more: Partial<DnsDiscoveryOptions>, discovery = discoveryOf(world, more)) {
    const before = world.servers.log.length;
    const looking = discovery.lookup();
    await vi.waitFor(() => expect(world.servers.log.length).toBeGreaterThan(before), { interval: 1, timeout: 30_000 });
    return placesOf(await world.clock.settle(looking));
  }

  function discoveryOf(world: World, more: Partial<DnsDiscoveryOptions>) {
    return createDiscovery({ ...options, clock: world.clock, ...more }, world.servers.transport);
  }

  it("the file is read before every lookup", async () => {
    const world = new World(good);
    world.servers.serve("10.0.0.2:53", () => ({}));
    const resolvConf = await file();
    const discovery = discoveryOf(world, { resolvConf });
    await writeFile(resolvConf, "nameserver 10.0.0.2\n");
    expect(await places(world, {}, discovery)).toEqual([]);
    await writeFile(resolvConf, "nameserver 10.0.0.1\nsearch a.example\n");
    expect(await places(world, {}, discovery)).toEqual(["10.1.0.1:7337"]);
    expect(world.servers.asked(SERVER)).toEqual(["A orders.a.example"]);
  });

  // `nameserver_offset` in resolv/res_send.c of glibc.
  it.each([
    ["rotate", ["231", "312", "123", "231"]],
    ["", ["123", "123"]],
  ])("with the options %j, successive lookups query the servers in the orders %j", async (option, orders) => {
    const world = new World();
    const { log } = world.servers;
    const hosts = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
    for (const host of hosts) world.servers.serve(`${host}:53`, () => (log.length < 3 ? { rcode: SERVFAIL } : {}));
    const resolvConf = await file();
    await writeFile(resolvConf, [...hosts.map((host) => `nameserver ${host}`), `options ${option}`].join("\n"));
    const discovery = discoveryOf(world, { name: "orders.", resolvConf, random: () => 0.5 });
    for (const order of orders) {
      await places(world, {}, discovery);
      expect(log.splice(0).map(({ server }) => server)).toEqual([...order].map((last) => `10.0.0.${last}:53`));
    }
  });

  // resolv.conf(5) limits the option to 5.
  it.each([
    [1, 1],
    [3, 3],
    [9, 5],
  ])("with attempts:%i, the search leaves a failing domain after %i queries", async (attempts, queries) => {
    const world = new World((query) => (query.name === "orders.b.example" ? { rcode: SERVFAIL } : good(query)));
    const resolvConf = await file();
    await writeFile(resolvConf, `nameserver 10.0.0.1\nsearch b.example a.example\noptions attempts:${attempts}`);
    await expect(places(world, { resolvConf })).rejects.toThrow("A later search domain has the name");
    expect(world.servers.asked()).toEqual([...Array(queries).fill("A orders.b.example"), "A orders.a.example"]);
  });

  it("options override the file", async () => {
    const world = new World(good);
    const resolvConf = await file();
    await writeFile(resolvConf, "nameserver 10.0.0.1\nsearch b.example\noptions ndots:5 use-vc\n");
    const said = { resolvConf, searchDomains: ["a.example"], ndots: 0, preferTcp: false };
    expect(await places(world, said)).toEqual(["10.1.0.1:7337"]);
    expect(world.servers.log.map(({ way, name }) => `${way} ${name}`)).toEqual(["udp orders", "udp orders.a.example"]);
  });

  it("the file is not read if the option url is set", async () => {
    const world = new World(() => ({}));
    await world.lookup({ ...options, resolvConf: "/" });
    expect(world.servers.asked()).toEqual(["A orders"]);
  });

  it("an unreadable file is a failure that names it", async () => {
    const lookup = dnsDiscovery({ ...options, resolvConf: "/" }).lookup();
    await expect(lookup).rejects.toMatchObject({ code: "MISCONFIGURED", message: expect.stringContaining("read / ") });
  });

  it("without the file, as on Windows, the servers are those of Node.js", async () => {
    const { servers } = await readResolvConf(await file(), "dns(x)");
    expect(servers.map(formatEndpoint)).toEqual(getServers().map((server) => expect.stringContaining(server)));
  });
});
