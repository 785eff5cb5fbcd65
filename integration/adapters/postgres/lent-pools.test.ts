import { createRequire } from "node:module";
import { createLeaseTableSql, createStoreTablesSql, createTableSql, postgresBackend } from "@rollcall/postgres";
import { VirtualClock } from "@rollcall/testkit";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { postgres } from "./programs.ts";
import {
  cart,
  clientOf,
  discoveryWith,
  leaseWith,
  outcome,
  poolWith,
  serverWithAdmin,
  storeWith,
  writesTo,
} from "./support.ts";

const POOLS = { current: pg.Pool, oldest: createRequire(import.meta.url)("pg-8.7").Pool as typeof pg.Pool };

/** Runs statements on a connection, and releases it as it is. */
async function leave(pool: pg.Pool, statements: string): Promise<pg.PoolClient> {
  const client = await pool.connect();
  await client.query(statements).finally(() => client.release());
  return client;
}

describe.skipIf(!postgres)("what the application has left on a connection of its pool", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  const url = server.url();
  const tablesIn = (schema: string) =>
    [createTableSql, createLeaseTableSql, createStoreTablesSql].map((sqlFor) => sqlFor({ schema })).join(" ");
  await admin.query(`CREATE SCHEMA tenant; CREATE SCHEMA copy; CREATE ROLE tenant; ${tablesIn("public")} ${tablesIn("copy")}
    CREATE TABLE accounts AS SELECT 100 AS balance; CREATE TABLE once (id int UNIQUE DEFERRABLE INITIALLY DEFERRED);
    INSERT INTO rollcall_states VALUES ('shop/cart', 'real', 1, 'kept')`);
  const balance = async () => (await admin.query("SELECT balance FROM accounts")).rows[0].balance;

  it.each(["current", "oldest"] as const)("is not committed, with the %s version of pg", async (version) => {
    const pool = new POOLS[version]({ connectionString: url });
    onTestFinished(() => pool.end());
    const [store, lease] = [storeWith({ pool }), leaseWith({ pool })];
    const left = await leave(pool, "BEGIN; UPDATE accounts SET balance = 0");
    expect(await store.commit(await writesTo(store, [cart(1)], { state: version }))).toEqual(["ok"]);
    await lease.values?.read("record");
    await left.query("ROLLBACK");
    expect([await balance(), await storeWith({ url }).peek?.([cart(1)])]).toEqual([100, [version]]);
  });

  it("is not committed if its BEGIN is still under way", async () => {
    const pool = poolWith({ connectionString: url });
    const lease = leaseWith({ pool });
    await lease.check?.();
    const left = await pool.connect();
    const begun = left.query("BEGIN; UPDATE accounts SET balance = 0; SELECT pg_sleep(0.1)");
    left.release();
    await Promise.all([lease.values?.read("record"), begun]);
    await left.query("ROLLBACK");
    expect(await balance()).toBe(100);
  });

  it("gives the adapter no old snapshot", async () => {
    const pool = poolWith({ connectionString: url });
    const [lent, other] = [leaseWith({ pool }).values, leaseWith({ url }).values];
    const version = await lent?.replace("snapshot", "old", { version: undefined });
    await leave(pool, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
    await other?.replace("snapshot", "new", { version });
    expect((await lent?.read("snapshot"))?.value).toBe("new");
  });

  it("fails a request with advice if the only connection stays in a transaction, and that connection goes back", async () => {
    const pool = poolWith({ connectionString: url, max: 1 });
    await leave(pool, "BEGIN");
    const store = storeWith({ pool, timeoutMs: 300 });
    expect(await outcome(store.claim([cart(1)]))).toMatch(/^TIMED_OUT: .*end each transaction/);
    expect((await pool.query("COMMIT")).command).toBe("COMMIT");
  });

  it("does not end the process if the server closes the connection while the adapter keeps it", async () => {
    const pool = poolWith({ connectionString: url, max: 1 });
    await leave(pool, "SET idle_in_transaction_session_timeout = 200; BEGIN");
    expect(await outcome(storeWith({ pool, timeoutMs: 1_000 }).claim([cart(1)]))).toMatch(/^(TIMED_OUT|fine)/);
    expect(await outcome(storeWith({ pool }).claim([cart(1)]))).toBe("fine");
  });

  it.each<[string, (own: pg.PoolClient) => unknown]>([
    ["a ROLLBACK that is not awaited", (own) => void own.query("ROLLBACK")],
    ["a COMMIT that fails", (own) => own.query("INSERT INTO once VALUES (1), (1); COMMIT").catch(() => {})],
  ])("does not block a pool of one connection after %s", async (_, finish) => {
    const pool = poolWith({ connectionString: url, max: 1 });
    const store = storeWith({ pool });
    const own = await pool.connect();
    await own.query("BEGIN");
    const claimed = outcome(store.claim([cart(1)]));
    await expect.poll(() => pool.waitingCount).toBe(1);
    await finish(own);
    own.release();
    expect(await claimed).toBe("fine");
  });

  it.each(["SET search_path = tenant, public", "SET search_path = copy", "SET search_path = ''", "SET ROLE tenant"])(
    "does not reach the parts of a backend after %s, even at their first use, and stays as it was",
    async (statement) => {
      const pool = poolWith({ connectionString: url, max: 2 });
      await using parts = postgresBackend({ pool, timeoutMs: 20_000 }).open({ system: "shop" });
      await parts.discovery.lookup();
      await leave(pool, statement);
      const settings = async () => (await pool.query("SELECT current_setting('search_path'), current_user")).rows;
      const before = await settings();
      expect(await parts.store?.peek?.([cart("real")])).toEqual(["kept"]);
      await parts.lease?.values?.replace(statement, "written", { version: undefined });
      await parts.discovery.lookup();
      expect((await leaseWith({ url, service: "shop" }).values?.read(statement))?.value).toBe("written");
      expect(await settings()).toEqual(before);
    },
  );

  it("does not fail a store that is first used after a discovery on the same pool", async () => {
    const pool = poolWith({ connectionString: url, max: 2 });
    await discoveryWith({ pool }).lookup();
    await leave(pool, "SET search_path = tenant, public");
    expect(await storeWith({ pool }).peek?.([cart("real")])).toEqual(["kept"]);
  });

  it("takes back no lease with its ROLLBACK on a single client", async () => {
    const client = await clientOf(url);
    const [first, second] = [leaseWith({ pool: client }), leaseWith({ url })];
    await first.check?.();
    await client.query("BEGIN");
    const acquiring = first.acquire("report", { owner: "first" });
    // A request that the adapter sends at once precedes the last of these.
    for (const _ of [1, 2, 3]) await client.query("SELECT");
    await client.query("ROLLBACK");
    await using held = await acquiring;
    expect(held).toBeDefined();
    expect(await second.acquire("report", { owner: "second" })).toBeUndefined();
  });

  it("does not starve a lease on a single client that is never idle", async () => {
    const client = await clientOf(url);
    let isBusy = true;
    const query = async () => {
      while (isBusy) await client.query("SELECT pg_sleep(0.005)");
    };
    const loops = [query(), query()];
    const acquired = await outcome(leaseWith({ pool: client }).acquire("busy", { owner: "first" }));
    isBusy = false;
    await Promise.all(loops);
    expect(acquired).toBe("fine");
  });

  it("does not starve a lease between transactions that follow each other at once", async () => {
    const client = await clientOf(url);
    const lease = leaseWith({ pool: client });
    await lease.check?.();
    let isBusy = true;
    const transactions = (async () => {
      while (isBusy) for (const text of ["BEGIN", "SELECT pg_sleep(0.005)", "ROLLBACK"]) await client.query(text);
    })();
    const acquired = await outcome(lease.acquire("between", { owner: "first" }));
    isBusy = false;
    await transactions;
    expect(acquired).toBe("fine");
  });

  it("loses only one connection to the backends of several nodes", async () => {
    const pool = poolWith({ connectionString: url, max: 4 });
    await using nodes = new AsyncDisposableStack();
    for (const _ of [1, 2, 3]) {
      const backend = postgresBackend({ pool, clock: new VirtualClock(), timeoutMs: 20_000 });
      await nodes.use(backend.open({ system: "shop" })).lease?.values?.read("shop/$cluster");
    }
    expect(pool.totalCount - pool.idleCount).toBe(1);
  });

  it("does not keep a backend from its record by taking all other connections", async () => {
    const pool = poolWith({ connectionString: url, max: 4 });
    const clock = new VirtualClock();
    await using parts = postgresBackend({ pool, clock, timeoutMs: 20_000 }).open({ system: "shop" });
    const read = () => parts.lease?.values?.read("shop/$cluster");
    await read();
    const taking = Array.from({ length: 10 }, () => pool.connect());
    onTestFinished(async () => void (await Promise.all(taking.map(async (client) => (await client).release()))));
    await expect.poll(() => pool.waitingCount).toBeLessThan(8);
    expect(await outcome(read())).toBe("fine");
  });

  it("is not changed by a lookup during a transaction on a single client", async () => {
    const client = await clientOf(url);
    const discovery = discoveryWith({ pool: client });
    await discovery.lookup();
    await client.query("BEGIN; SET LOCAL search_path = tenant, public");
    await discovery.lookup();
    expect((await client.query("SHOW search_path")).rows).toEqual([{ search_path: "tenant, public" }]);
  });
});
