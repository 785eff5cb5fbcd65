/** The parsers of `pg` are global, so these tests have a file of their own. */
import { ClusterSystem, lease, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { postgresBackend } from "@rollcall/postgres";
import pg from "pg";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { PostgresServer } from "../../harness/servers/postgres.ts";
import { postgres } from "./programs.ts";
import { clientOf, discoveryWith, leaseWith, poolWith, SELF } from "./support.ts";

class Counter extends DistributedActor.with("add") {
  add(): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }
}

function refuse(): never {
  throw new Error("A parser of the application was called.");
}

describe.skipIf(!postgres)("PostgreSQL in an application that has replaced all parsers of pg", async () => {
  if (!postgres) return;
  const server = await PostgresServer.start(postgres);
  const url = server.url();
  const parsers = Object.values(pg.types.builtins).map((type) => [type, pg.types.getTypeParser(type)] as const);
  for (const [type] of parsers) pg.types.setTypeParser(type, refuse);
  pg.defaults.binary = true;
  afterAll(async () => {
    for (const [type, parser] of parsers) pg.types.setTypeParser(type, parser);
    pg.defaults.binary = false;
    await server[Symbol.asyncDispose]();
  });
  const pool = () => poolWith({ connectionString: url, types: { getTypeParser: () => refuse } });

  it.each([
    ["a URL", async () => ({ url: `${url}?target_session_attrs=read-write` })],
    ["a pool", async () => ({ pool: pool() })],
    ["a client", async () => ({ pool: await clientOf(url) })],
  ])("lists nodes and gives leases through %s", async (key, connect) => {
    const options = await connect();
    const discovery = discoveryWith(options);
    await discovery.announce(SELF);
    expect(await discovery.lookup()).toEqual([SELF]);
    expect((await leaseWith(options).acquire(key, { owner: "a" }))?.token).toBeGreaterThan(0);
    expect(await leaseWith(options).acquire(key, { owner: "b" })).toBeUndefined();
  });

  it.each([
    ["url", () => ({ url })],
    ["pool", () => ({ pool: pool() })],
  ])("lets a node join, take a lease and store state with the option %s", async (name, connect) => {
    await (await clientOf(url)).query(`CREATE SCHEMA ${name}`);
    const system = await ClusterSystem.start(name, (settings) => {
      settings.backend = postgresBackend({ ...connect(), schema: name });
      settings.node.host = "127.0.0.1";
      settings.node.port = 0;
      settings.logger = quietLogger;
    });
    onTestFinished(() => system.shutdown());
    expect(await system.singleton.host("counter", { actor: Counter, store: true }).add()).toBe(1);
    await using billing = await lease(system, "billing");
    expect(billing.token).toBeGreaterThan(0);
  });
});
