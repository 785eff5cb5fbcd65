import type { DiscoveryError } from "@rollcall/core";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createDiscovery } from "../src/discovery.js";
import { readResolvConf } from "../src/net/resolv-conf.js";
import type { DnsDiscoveryOptions } from "../src/options.js";
import { a, NXDOMAIN, SERVFAIL } from "./support/replies.js";
import type { Deed } from "./support/simulated-servers.js";
import { placesOf, SERVER, World } from "./support/world.js";

/** The files and the name of the machine. A file without contents cannot be read. */
const machine = vi.hoisted(() => ({
  name: "box",
  servers: [] as string[],
  hosts: "" as string | undefined,
  resolvConf: "" as string | Error,
}));

vi.mock("node:os", () => ({ hostname: () => machine.name }));
vi.mock("node:dns", () => ({ getServers: () => machine.servers }));
vi.mock("node:fs", () => ({
  readFileSync(path: string, encoding: BufferEncoding) {
    if (machine.hosts === undefined || !/etc.hosts$/.test(path)) throw new Error("EACCES");
    return encoding === "utf8" ? machine.hosts : Buffer.from(machine.hosts);
  },
}));
vi.mock("node:fs/promises", () => ({
  async readFile(path: string) {
    if (machine.resolvConf instanceof Error) throw machine.resolvConf;
    return Buffer.from(path === "/etc/resolv.conf" ? machine.resolvConf : "");
  },
}));

beforeEach(() => {
  Object.assign(machine, { name: "box", servers: [], hosts: "10.5.0.1 orders\n", resolvConf: "nameserver 10.0.0.1\n" });
  for (const name of ["LOCALDOMAIN", "RES_OPTIONS"]) vi.stubEnv(name, undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
});

describe("the hosts file", () => {
  async function places(options: Partial<DnsDiscoveryOptions>, reply: Deed = { rcode: NXDOMAIN }) {
    const { clock, servers } = new World(() => reply);
    const discovery = createDiscovery({ name: "orders", clock, ...options }, servers.transport);
    return placesOf(await clock.settle(discovery.lookup()));
  }

  const lines = [
    "# 10.5.0.9 orders",
    "10.5.0.1 orders",
    "  10.5.0.2\t web  ORDERS.#old",
    "fd00::3 orders # 10.5.0.9",
    "10.5.0.4 web # not orders",
    "10.5.0.5 orders-2 orders.example",
    "orders orders",
  ];

  it.each(["\n", "\r\n", "\r"])("a name that the DNS lacks is read from a hosts file with %j", async (lineBreak) => {
    machine.hosts = lines.join(lineBreak);
    expect(await places({ name: "Orders.", port: 1 })).toEqual(["10.5.0.1:1", "10.5.0.2:1", "[fd00::3]:1"]);
    expect(await places({ port: 1, type: "AAAA" })).toEqual(["[fd00::3]:1"]);
    expect(await places({ name: "billing", port: 1 })).toEqual([]);
  });

  it("the hosts file is not used for SRV records, nor beside the option url", async () => {
    expect([await places({}), await places({ port: 1, url: SERVER })]).toEqual([[], []]);
  });

  it("the hosts file neither adds to the addresses of the DNS, nor hides its failure", async () => {
    expect(await places({ port: 1, type: "A" }, { answers: [a("orders", "10.1.0.1")] })).toEqual(["10.1.0.1:1"]);
    await expect(places({ port: 1 }, { rcode: SERVFAIL })).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("a hosts file that cannot be read counts as empty", async () => {
    machine.hosts = undefined;
    expect(await places({ port: 1 })).toEqual([]);
  });
});

describe("the configuration of the resolver", () => {
  const read = () => readResolvConf("/etc/resolv.conf", "dns(orders)");

  it.each([
    ["box", "", []],
    ["box.rack.example", "", ["rack.example"]],
    ["box.rack.example", "search a.example", ["a.example"]],
  ])("the machine %s with the resolv.conf %j has the search domains %j", async (name, resolvConf, searchDomains) => {
    Object.assign(machine, { name, resolvConf });
    const servers = [{ host: "127.0.0.1", port: 53 }];
    expect(await read()).toEqual({ servers, searchDomains, ndots: 1, preferTcp: false });
  });

  it("a machine without a resolv.conf has the servers of Node.js, with their ports", async () => {
    machine.resolvConf = Object.assign(new Error("no such file"), { code: "ENOENT" });
    machine.servers = ["10.0.0.8", "[fd00::8]:5353"];
    const servers = [
      { host: "10.0.0.8", port: 53 },
      { host: "fd00::8", port: 5353 },
    ];
    expect(await read()).toEqual({ servers, searchDomains: [], ndots: 1, preferTcp: false });
  });

  it("a lookup on a machine without any name server names the option url", async () => {
    machine.resolvConf = Object.assign(new Error("no such file"), { code: "ENOENT" });
    const { clock, servers } = new World();
    const looking = clock.settle(createDiscovery({ name: "orders", clock }, servers.transport).lookup());
    await expect(looking).rejects.toMatchObject({
      code: "MISCONFIGURED",
      message: expect.stringContaining("option url"),
    });
  });

  it("a resolv.conf that cannot be read is a retryable failure with its cause", async () => {
    const cause = Object.assign(new Error("permission denied"), { code: "EACCES" });
    machine.resolvConf = cause;
    const failure: Partial<DiscoveryError> = { code: "MISCONFIGURED", adapter: "dns(orders)", retryable: true, cause };
    const message = expect.stringMatching(/permission denied.*option resolvConf/);
    await expect(read()).rejects.toMatchObject({ ...failure, message });
  });

  it("the options ndots and use-vc of a resolv.conf count if the discovery has none of its own", async () => {
    machine.resolvConf += "search a.example\noptions ndots:2 use-vc";
    const { clock, servers } = new World(() => ({ rcode: NXDOMAIN }));
    await clock.settle(createDiscovery({ name: "orders.x", clock }, servers.transport).lookup());
    expect(servers.log.map(({ way, name }) => `${way} ${name}`)).toEqual(["tcp orders.x.a.example", "tcp orders.x"]);
  });
});
