import { type PostgresDiscoveryOptions, postgresDiscovery } from "@rollcall/postgres";
import pg from "pg";
import { afterAll, describe, expect, it } from "vitest";
import { deployments, instance } from "../../harness/registries/deployments.ts";
import {
  ADMIN,
  type PgBouncer,
  type Postgres,
  PostgresServer,
  startPgBouncer,
} from "../../harness/servers/postgres.ts";
import { pgbouncer, postgres } from "./programs.ts";
import { clientOf } from "./support.ts";

const ONE = instance(1);

const { opened, meet } = deployments((options: Partial<PostgresDiscoveryOptions>) =>
  postgresDiscovery({ service: "orders", ttlMs: 60_000, timeoutMs: 10_000, ...options }),
);

describe.skipIf(!postgres)("a discovery in PostgreSQL", async () => {
  if (!postgres) return;
  const server = await PostgresServer.start(postgres as Postgres);
  afterAll(() => server[Symbol.asyncDispose]());
  const url = server.url();

  it("can create its table on many nodes at once", async ({ onTestFinished }) => {
    for (let round = 0; round < 5; round++) {
      const nodes = Array.from({ length: 8 }, () => opened({ url, table: `round-${round}` }, onTestFinished));
      expect(await Promise.all(nodes.map((node) => node.lookup()))).toEqual(nodes.map(() => []));
    }
  });

  it("can use a schema and a table with quotes in their names", async ({ onTestFinished }) => {
    const admin = await clientOf(url);
    const names = { schema: `Bob's "shop"`, table: `a "table" in Bob's; shop` };
    await admin.query(`CREATE SCHEMA ${admin.escapeIdentifier(names.schema)}`);
    await meet({ url, ...names }, { url, ...names }, onTestFinished);
  });

  it("can use the pool of the application, and leaves it open", async ({ onTestFinished }) => {
    const client = new pg.Pool({ connectionString: url });
    onTestFinished(() => client.end());
    const discovery = opened({ pool: client }, onTestFinished);
    await meet({ pool: client }, { url }, onTestFinished);
    await discovery[Symbol.asyncDispose]();
    expect((await client.query("SELECT 1 AS one")).rows).toEqual([{ one: 1 }]);
  });

  it("can use the connected client of the application, and leaves it open", async ({ onTestFinished }) => {
    const client = await clientOf(url);
    const discovery = opened({ pool: client }, onTestFinished);
    await meet({ pool: client }, { url }, onTestFinished);
    await discovery[Symbol.asyncDispose]();
    expect((await client.query("SELECT 1 AS one")).rows).toEqual([{ one: 1 }]);
  });

  it.skipIf(!pgbouncer)("polls through PgBouncer, where it could not listen", async ({ onTestFinished }) => {
    const pooler = await startPgBouncer(pgbouncer as PgBouncer, server);
    onTestFinished(() => pooler.process[Symbol.asyncDispose]());
    const pooled = { url: server.url(ADMIN, pooler.port), ttlMs: 3000 };
    await meet(pooled, { url }, onTestFinished);
    const discovery = opened({ ...pooled, ttlMs: 60_000 }, onTestFinished);
    await discovery.announce(ONE);
    expect(await discovery.lookup()).toMatchObject([ONE]);
  });

  it("removes rows that have expired long ago when an instance registers", async ({ onTestFinished }) => {
    const discovery = opened({ url, table: "old" }, onTestFinished);
    const admin = await clientOf(url);
    await discovery.lookup();
    await admin.query("INSERT INTO old VALUES ('orders', 'a', 1, 'old', null, now() - interval '1 day')");
    expect(await discovery.lookup()).toEqual([]);
    await discovery.announce(ONE);
    expect((await admin.query("SELECT id FROM old")).rows).toEqual([{ id: "n1" }]);
  });
});
