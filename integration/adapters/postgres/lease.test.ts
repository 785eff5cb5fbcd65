import { readFile } from "node:fs/promises";
import { systemClock } from "@rollcall/core";
import type { DefinedLease } from "@rollcall/core/lease";
import { createLeaseTableSql, type PostgresLeaseOptions, postgresLease } from "@rollcall/postgres";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { ADMIN, type PgBouncer, startPgBouncer } from "../../harness/servers/postgres.ts";
import { pgbouncer, postgres } from "./programs.ts";
import { serverWithAdmin } from "./support.ts";

const DAY_MS = 86_400_000;

/** A lease that is disposed after the test, with a table of its own. */
function opened(options: Partial<PostgresLeaseOptions>): DefinedLease {
  const lease = postgresLease({ service: "orders", ...options });
  onTestFinished(() => lease[Symbol.asyncDispose]());
  return lease;
}

/** The error of the check, and of an attempt to get a key. */
async function errorsOf(options: Partial<PostgresLeaseOptions>): Promise<string[]> {
  const lease = opened(options);
  const attempts = [lease.check?.() ?? Promise.resolve(), lease.acquire("billing", { owner: "a" })];
  const texts = await Promise.allSettled(attempts);
  return texts.map((result) =>
    result.status === "fulfilled" ? "fine" : `${result.reason.code}: ${result.reason.message}`,
  );
}

describe.skipIf(!postgres)("a lease in PostgreSQL", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);

  it.skipIf(!pgbouncer)("excludes others through PgBouncer in transaction mode", async () => {
    const pooler = await startPgBouncer(pgbouncer as PgBouncer, server);
    onTestFinished(() => pooler.process[Symbol.asyncDispose]());
    const pooled = opened({ url: server.url(ADMIN, pooler.port), table: "pooled" });
    const direct = opened({ url: server.url(), table: "pooled" });
    const held = await pooled.acquire("billing", { owner: "a" });
    expect(await direct.acquire("billing", { owner: "b" })).toBeUndefined();
    await held?.release();
    const next = await direct.acquire("billing", { owner: "b" });
    expect(next?.token).toBeGreaterThan(held?.token as number);
    expect(await pooled.acquire("billing", { owner: "a" })).toBeUndefined();
  });

  it("occupies no connection of the application's pool while it is held", async () => {
    const client = new pg.Pool({ connectionString: server.url(), max: 1 });
    onTestFinished(() => client.end());
    const lease = opened({ pool: client, table: "own_pool" });
    for (const key of ["billing", "mail", "reports"]) expect(await lease.acquire(key, { owner: "a" })).toBeDefined();
    expect((await client.query("SELECT 1 AS one")).rows).toEqual([{ one: 1 }]);
    await lease[Symbol.asyncDispose]();
    const { rows } = await client.query("SELECT key FROM own_pool WHERE owner IS NOT NULL");
    expect(rows).toEqual([]);
  });

  it("does not change its owner when the server's clock jumps, and its tokens still grow", async () => {
    // The functions of this schema replace those of the server.
    await admin.query(`CREATE SCHEMA clock; CREATE TABLE clock.ahead (by interval);
      INSERT INTO clock.ahead VALUES ('0 s');
      CREATE FUNCTION clock.clock_timestamp() RETURNS timestamptz LANGUAGE sql AS
        'SELECT pg_catalog.clock_timestamp() + by FROM clock.ahead';`);
    const searched = encodeURIComponent("-c search_path=clock,pg_catalog,public");
    const options = { url: `${server.url()}?options=${searched}`, schema: "public", table: "jumps" };
    const [a, b] = [opened(options), opened(options)];
    const tokens: number[] = [];
    for (const by of ["1 day", "-2 days", "3 days"]) {
      const held = await a.acquire("billing", { owner: "a" });
      await admin.query("UPDATE clock.ahead SET by = $1", [by]);
      expect(await opened(options).acquire("billing", { owner: "new" })).toBeUndefined();
      expect(await b.acquire("billing", { owner: "b" })).toBeUndefined();
      expect(await b.acquire("billing", { owner: "b" })).toBeUndefined();
      await held?.release();
      const next = await b.acquire("billing", { owner: "b" });
      await next?.release();
      tokens.push(held?.token ?? 0, next?.token ?? 0);
    }
    expect(tokens).toEqual([...new Set(tokens)].sort((one, other) => one - other));
    const aheadSeconds = (tokens.at(-1) as number) - (tokens[0] as number);
    expect(aheadSeconds).toBeGreaterThan(2 * 86_400);
  });

  it("gives the key of a crashed holder to a program that asks once, if the clocks of both agree", async () => {
    const options = { url: server.url(), table: "crashed" };
    const clockAt = (offsetMs: number) => ({ ...systemClock, wallTime: () => Date.now() + offsetMs });
    const asksOnce = (key: string, offsetMs = 0) =>
      opened({ ...options, clock: clockAt(offsetMs) }).acquire(key, { owner: "nightly" });
    await opened({ ...options, clock: clockAt(-DAY_MS) }).acquire("living", { owner: "a" });
    await admin.query(
      `INSERT INTO crashed VALUES ('orders', 'dead', 'a', gen_random_uuid(), 1, 15000, now() - interval '16 s')`,
    );
    expect(await asksOnce("living", DAY_MS)).toBeUndefined();
    expect(await asksOnce("dead", -DAY_MS)).toBeUndefined();
    expect(await asksOnce("dead")).toBeDefined();
  });

  it("says which rights are missing before it is needed, and the documented ones are enough", async () => {
    await admin.query("CREATE USER guest PASSWORD 'secret-of-guest'; CREATE USER orders PASSWORD 'secret-of-orders'");
    await admin.query(createLeaseTableSql());
    const url = server.url({ name: "guest", secret: "secret-of-guest" });
    const missing = /^FORBIDDEN: .*GRANT SELECT, INSERT, UPDATE ON "rollcall_lease"/;
    expect(await errorsOf({ url })).toEqual([expect.stringMatching(missing), expect.stringMatching(missing)]);
    const readme = await readFile(new URL("../../../adapters/postgres/README.md", import.meta.url), "utf8");
    await admin.query(/^GRANT .* ON "rollcall_lease" TO orders;$/m.exec(readme)?.[0] ?? "");
    const allowed = server.url({ name: "orders", secret: "secret-of-orders" });
    expect(await errorsOf({ url: allowed, createTable: false })).toEqual(["fine", "fine"]);
    const replica = `${allowed}?options=${encodeURIComponent("-c default_transaction_read_only=on")}`;
    const primary = expect.stringMatching(/^UNAVAILABLE: .*the primary/);
    expect(await errorsOf({ url: replica })).toEqual([primary, primary]);
  });

  it("does not free held keys by creating a table that has vanished", async () => {
    const [a, b] = [opened({ url: server.url(), table: "moved" }), opened({ url: server.url(), table: "moved" })];
    await a.acquire("billing", { owner: "a" });
    await b.check?.();
    await admin.query("ALTER TABLE moved RENAME TO away");
    await expect(b.acquire("billing", { owner: "b" })).rejects.toThrow(/vanished: "moved"/);
    await admin.query("ALTER TABLE away RENAME TO moved");
    expect(await b.acquire("billing", { owner: "b" })).toBeUndefined();
  });

  it("names the SQL if the table is missing and must not be created", async () => {
    const sql = expect.stringMatching(/^MISCONFIGURED: .*CREATE TABLE "elsewhere"/);
    expect(await errorsOf({ url: server.url(), table: "elsewhere", createTable: false })).toEqual([sql, sql]);
  });
});
