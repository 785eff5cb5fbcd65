import { join } from "node:path";
import { consulDiscovery } from "@rollcall/consul";
import type { Announcer, DefinedDiscovery } from "@rollcall/core";
import { doubtLosses, isReady } from "@rollcall/core/traffic";
import { etcdDiscovery } from "@rollcall/etcd";
import { mdnsDiscovery } from "@rollcall/mdns";
import { sqliteBackend } from "@rollcall/sqlite";
import { describe, expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../harness/cleanup.ts";
import type { Registry } from "../harness/registries/registry.ts";
import { ConsulServer } from "../harness/servers/consul.ts";
import { EtcdServer } from "../harness/servers/etcd.ts";
import type { Program } from "../harness/servers/find-program.ts";
import { consul } from "./consul/program.ts";
import { etcdNew } from "./etcd/versions.ts";
import { mongodb } from "./mongodb/programs.ts";
import { mongodbRegistry } from "./mongodb/registry.ts";
import { mariadb } from "./mysql/programs.ts";
import { mysqlRegistry } from "./mysql/registry.ts";
import { natsRegistry } from "./nats/registry.ts";
import { newNats } from "./nats/versions.ts";
import { postgres } from "./postgres/programs.ts";
import { postgresRegistry } from "./postgres/registry.ts";
import { redisRegistry } from "./redis/registry.ts";
import { redis } from "./redis/versions.ts";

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

type Discovery = DefinedDiscovery & Announcer;

/** No renewal comes in time to repair a record. */
const ttlMs = 300_000;

const on =
  (registry: Registry, more = {}) =>
  async () => {
    const server = await registry.start({});
    onTestFinished(() => server[Symbol.asyncDispose]());
    return registry.create({
      ...server.options(service, { port: server.port }),
      ttlMs,
      timeoutMs: 10_000,
      ...more,
    }) as Discovery;
  };

async function onSqlite(): Promise<Discovery> {
  const path = join(temporaryFolder("removals", onTestFinished), "orders.db");
  const parts = sqliteBackend({ path }).open({ system: service });
  onTestFinished(async () => await parts[Symbol.asyncDispose]());
  return parts.discovery as Discovery;
}

const REGISTRIES: Record<string, (() => Promise<Discovery>) | undefined> = {
  "a Consul agent": consul && (async () => consulDiscovery({ service, url: await start(ConsulServer, consul) })),
  "Consul's catalog":
    consul && (async () => consulDiscovery({ service, url: await start(ConsulServer, consul), register: "catalog" })),
  etcd: etcd && (async () => etcdDiscovery({ service, url: await start(EtcdServer, etcd) })),
  NATS: newNats.program && on(natsRegistry("NATS", newNats.program), { timeoutMs: undefined }),
  Redis: redis.program && on(redisRegistry("Redis", redis.program)),
  PostgreSQL: postgres && on(postgresRegistry(postgres)),
  MariaDB: mariadb && on(mysqlRegistry(mariadb), { pollMs: 50 }),
  MongoDB: mongodb && on(mongodbRegistry(mongodb), { pollMs: 50 }),
  SQLite: onSqlite,
};

async function expectChangesToCount(discovery: Discovery): Promise<void> {
  const until = follow(discovery);
  const [first, second] = await Promise.all([1, 2, 3].map((port) => discovery.announce({ host, port })));
  await until("123");
  await first?.setReady?.(false);
  await until("23");
  await first?.setReady?.(true);
  await until("123");
  await Promise.all([first, second].map((each) => each?.[Symbol.asyncDispose]()));
  await until("3");
}

async function expectReplacementsToStay(discovery: Discovery): Promise<void> {
  const readiness = async () => (await discovery.lookup()).map(isReady);
  for (const ids of [[], ["old", "new"], ["same", "same"]]) {
    const announce = (id?: string) => discovery.announce({ host, port: 1, ...(id && { id }) });
    const old = await announce(ids[0]);
    const replacement = await announce(ids[1]);
    await old.setReady?.(false);
    expect.soft(await readiness(), `after setReady, with the ids [${ids}]`).toEqual([true]);
    await old[Symbol.asyncDispose]();
    expect.soft(await readiness(), `after the withdrawal, with the ids [${ids}]`).toEqual([true]);
    await replacement[Symbol.asyncDispose]();
    expect(await readiness()).toEqual([]);
  }
}

for (const [name, create] of Object.entries(REGISTRIES)) {
  it(`with ${name}, setReady and withdrawals count at once, and spare a replacement at the same address`, async ({
    skip,
  }) => {
    if (!create) return skip();
    const discovery = await create();
    await expectReplacementsToStay(discovery);
    await expectChangesToCount(discovery);
  });
}

it("with mDNS, setReady and withdrawals count at once", () =>
  expectChangesToCount(mdnsDiscovery({ service: `gone-${process.pid}`, interfaces: [host] })));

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
    // A sync of the agent can repair a restore before the announcer notices it.
    for (let round = 0; round < 20 && reports.length === 0; round++) {
      expect((await fetch(`${url}/v1/snapshot`, { method: "PUT", body })).status).toBe(200);
      await expect.poll(() => discovery.lookup(), PATIENCE).toHaveLength(1);
    }
    expect(reports).toContainEqual(expect.stringContaining("has lost this instance"));
  });
});
