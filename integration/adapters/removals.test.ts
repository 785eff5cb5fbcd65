import { consulDiscovery } from "@rollcall/consul";
import type { Announcer, DefinedDiscovery } from "@rollcall/core";
import { doubtLosses, isReady } from "@rollcall/core/traffic";
import { etcdDiscovery } from "@rollcall/etcd";
import { mdnsDiscovery } from "@rollcall/mdns";
import { describe, expect, it, onTestFinished } from "vitest";
import { ConsulServer } from "../harness/servers/consul.ts";
import { EtcdServer } from "../harness/servers/etcd.ts";
import type { Program } from "../harness/servers/find-program.ts";
import { consul } from "./consul/program.ts";
import { etcdNew } from "./etcd/versions.ts";

const etcd = (await etcdNew()).program;
const [host, service] = ["127.0.0.1", "orders"];
const PATIENCE = { timeout: 30_000 };

async function start(Server: typeof ConsulServer | typeof EtcdServer, program: Program | undefined): Promise<string> {
  const server = await Server.start(program as Program);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return `http://${host}:${server.port}`;
}

/** Returns a function that waits until these ports get calls. Doubted ones end in a question mark. */
function follow(discovery: DefinedDiscovery) {
  const doubting = doubtLosses(discovery, { graceMs: 600_000 });
  onTestFinished(() => doubting[Symbol.asyncDispose]());
  let ports: string[] = [];
  void (async () => {
    for await (const listing of doubting.subscribe()) {
      ports = listing.filter(isReady).map(({ port, metadata }) => port + (metadata?.doubted ? "?" : ""));
    }
  })();
  return (expected: string) => expect.poll(() => ports.sort().join(""), PATIENCE).toBe(expected);
}

const REGISTRIES: [string, unknown, () => Promise<DefinedDiscovery & Announcer>][] = [
  ["a Consul agent", consul, async () => consulDiscovery({ service, url: await start(ConsulServer, consul) })],
  [
    "Consul's catalog",
    consul,
    async () => consulDiscovery({ service, url: await start(ConsulServer, consul), register: "catalog" }),
  ],
  ["etcd", etcd, async () => etcdDiscovery({ service, url: await start(EtcdServer, etcd) })],
  ["mDNS", true, async () => mdnsDiscovery({ service: `gone-${process.pid}`, interfaces: [host] })],
];

for (const [name, isInstalled, create] of REGISTRIES) {
  it.skipIf(!isInstalled)(`with ${name}, a change of ready counts, and withdrawals are not doubted`, async () => {
    const discovery = await create();
    const until = follow(discovery);
    const [first, second] = await Promise.all([1, 2, 3].map((port) => discovery.announce({ host, port })));
    await until("123");
    await first?.setReady?.(false);
    await until("23");
    await first?.setReady?.(true);
    await until("123");
    await Promise.all([first, second].map((each) => each?.[Symbol.asyncDispose]()));
    await until("3");
  });
}

describe.skipIf(!consul)("with Consul", () => {
  const put = async (url: string, body = {}) =>
    expect((await fetch(url, { method: "PUT", body: JSON.stringify(body) })).status).toBe(200);

  it("failed checks count at once, and missing heartbeats are doubted", async () => {
    const url = await start(ConsulServer, consul);
    const register = (Port: number, TTL: string) =>
      put(`${url}/v1/agent/service/register`, {
        Name: service,
        ID: `${Port}`,
        Port,
        Check: { TTL, Status: "passing" },
      });
    for (const port of [1, 2, 3]) await register(port, "10m");
    const until = follow(consulDiscovery({ service, url }));
    await until("123");
    for (const port of [1, 2]) await put(`${url}/v1/agent/check/fail/service:${port}`);
    await until("3");
    await register(3, "100ms");
    await until("3?");
  });

  // The agent repairs the catalog only once a minute ("Anti-entropy" in Consul's documentation).
  it("an announcer reports that a restore has removed it, and is listed again", async () => {
    const url = await start(ConsulServer, consul);
    const body = await (await fetch(`${url}/v1/snapshot`)).arrayBuffer();
    await using discovery = consulDiscovery({ service, url, checkIntervalMs: 100 });
    const reports: string[] = [];
    await discovery.announce({ host, port: 1 }, { report: ({ message }) => void reports.push(message) });
    // Twice, because the agent's first full sync can repair one restore.
    for (let round = 0; round < 2; round++) {
      expect((await fetch(`${url}/v1/snapshot`, { method: "PUT", body })).status).toBe(200);
      await expect.poll(() => discovery.lookup(), PATIENCE).toHaveLength(1);
    }
    expect(reports).toContainEqual(expect.stringContaining("has lost this instance"));
  });
});
