import { createRequire } from "node:module";
import { createStoreTablesSql } from "@rollcall/postgres";
import { describe, expect, it, onTestFinished } from "vitest";
import { ADMIN, startPgBouncer } from "../../harness/servers/postgres.ts";
import { pgbouncer, postgres } from "./programs.ts";
import { cart, outcome, poolWith, serverWithAdmin, storeWith, writesTo } from "./support.ts";

describe.skipIf(!postgres)("a lone write with the pool of the application", async () => {
  if (!postgres) return;
  const settings = { default_transaction_isolation: "serializable", synchronous_commit: "off" };
  const { server, admin } = await serverWithAdmin(postgres, settings);
  await admin.query(`${createStoreTablesSql()}
    CREATE TABLE seen (state text, is_prepared boolean, settings text);
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO seen SELECT NEW.state, current_query() LIKE '%EXECUTE%', string_agg(current_setting(name), ', ')
        FROM unnest('{synchronous_commit,transaction_isolation,lock_timeout,statement_timeout}'::text[]) AS name;
      RETURN NULL; END $$;
    CREATE CONSTRAINT TRIGGER note AFTER UPDATE OF state ON rollcall_states INITIALLY DEFERRED
      FOR EACH ROW EXECUTE FUNCTION note()`);
  const SETTINGS = "on, read committed, 2s, 6s";

  function start(url = server.url(), tablePrefix = "rollcall") {
    const pool = poolWith({ connectionString: url, max: 1 });
    const store = storeWith({ pool, tablePrefix, timeoutMs: 6_000 });
    const write = async (state: string, to = store) =>
      expect(await to.commit(await writesTo(to, [cart(1)], { state }))).toEqual(["ok"]);
    return { pool, store, write };
  }
  const seen = async (state: string) =>
    (
      await admin.query({
        text: "SELECT is_prepared, settings FROM seen WHERE state = $1",
        values: [state],
        rowMode: "array",
      })
    ).rows;

  it("works with the oldest supported version of pg", async () => {
    const require = createRequire(import.meta.url);
    const { Pool } = require("pg-8.7");
    const pool = new Pool({ connectionString: server.url() });
    onTestFinished(() => pool.end());
    await start().write("oldest", storeWith({ pool }));
  });

  it("is prepared, has the settings of the store, and leaves those of the connection", async () => {
    const { pool, write } = start();
    await pool.query("LOAD 'plpgsql'");
    const state = async () => (await pool.query("SELECT name, setting FROM pg_settings")).rows;
    const before = await state();
    for (const _ of [1, 2]) await write("direct");
    expect(await seen("direct")).toEqual(Array(2).fill([true, SETTINGS]));
    expect(await state()).toEqual(before);
  });

  it.each(["DISCARD ALL", "DEALLOCATE ALL"])("works on the same connection after %s", async (reset) => {
    const { pool, write } = start();
    const backend = async () => (await pool.query("SELECT pg_backend_pid()")).rows;
    const before = await backend();
    for (const _ of [1, 2, 3]) {
      await write(reset);
      await pool.query(reset);
    }
    expect(await seen(reset)).toEqual([true, false, false].map((isPrepared) => [isPrepared, SETTINGS]));
    expect(await backend()).toEqual(before);
  });

  it("is committed, also after DISCARD ALL, on a connection that needs no BEGIN", async () => {
    const { pool, write } = start(
      `${server.url()}?options=${encodeURIComponent("-c default_transaction_isolation=read\\ committed")}`,
    );
    for (const _ of [1, 2]) await write("implicit");
    expect(await seen("implicit")).toEqual(Array(2).fill([true, SETTINGS]));
    await pool.query("DISCARD ALL");
    await write("discarded");
    expect(await seen("discarded")).toEqual([[false, SETTINGS]]);
  });

  it.skipIf(!pgbouncer)("prepares nothing through PgBouncer in transaction mode", async () => {
    if (!pgbouncer) return;
    const pooler = await startPgBouncer(pgbouncer, server);
    onTestFinished(() => pooler.process[Symbol.asyncDispose]());
    const { write } = start(server.url(ADMIN, pooler.port));
    for (const _ of [1, 2]) await write("pooled");
    expect(await seen("pooled")).toEqual(Array(2).fill([false, SETTINGS]));
  });

  it("shares a connection with other stores, and reaches its own table", async () => {
    const { pool, store, write } = start();
    const [twin, other] = [storeWith({ pool, timeoutMs: 6_000 }), storeWith({ pool, tablePrefix: "other" })];
    for (const to of [store, other, twin]) await write("shared", to);
    expect(await seen("shared")).toEqual(Array(2).fill([true, SETTINGS]));
    expect(await other.peek?.([cart(1)])).toEqual(["shared"]);
  });

  it("names its record if that stays locked, and is fenced by a claim for which it has waited", async () => {
    const { store, write } = start();
    await write("before");
    const writes = await writesTo(store, [cart(1)], { state: "late" });
    const locker = await poolWith({ connectionString: server.url() }).connect();
    onTestFinished(() => locker.release());
    await locker.query("BEGIN; UPDATE rollcall_states SET version = version + 1");
    await expect(store.commit(writes)).rejects.toMatchObject({ locked: [cart(1)] });
    const result = store.commit(writes);
    const waiting = async () => (await admin.query("SELECT FROM pg_locks WHERE NOT granted")).rowCount;
    await expect.poll(waiting).toBe(1);
    await locker.query("COMMIT");
    expect([await outcome(result), await result]).toEqual(["fine", ["fenced"]]);
  });

  it("is prepared if it sets or deletes an alarm, and finds the alarm by its key after the table has grown", async () => {
    const { pool, store } = start();
    const setAndDelete = async () => {
      for (const at of [1, null])
        await store.commit(await writesTo(store, [cart(1)], { state: "timed", alarms: [{ name: "n", at }] }));
    };
    await pool.query("ANALYZE rollcall_alarms");
    await setAndDelete();
    await pool.query("INSERT INTO rollcall_alarms SELECT 'shop/cart', n, 'n', 1, 0 FROM generate_series(2, 5000) AS n");
    await setAndDelete();
    expect(await seen("timed")).toEqual(Array(4).fill([true, SETTINGS]));
    await pool.query("SELECT pg_stat_force_next_flush()");
    const { rows } = await pool.query(
      "SELECT seq_tup_read + idx_tup_fetch AS read FROM pg_stat_user_tables WHERE relname = 'rollcall_alarms'",
    );
    expect(Number(rows[0].read)).toBeLessThan(100);
  });

  it("keeps no plan that scans a table which was small", async () => {
    const { pool, write } = start(server.url(), "small");
    await write("first");
    await pool.query("ANALYZE small_states");
    // PostgreSQL keeps a plan from the sixth run on.
    for (let run = 0; run < 7; run++) await write("more");
    await pool.query("INSERT INTO small_states SELECT 'shop/cart', n, 1 FROM generate_series(2, 5000) AS n");
    await write("last");
    await pool.query("SELECT pg_stat_force_next_flush()");
    const { rows } = await pool.query("SELECT seq_tup_read FROM pg_stat_user_tables WHERE relname = 'small_states'");
    expect(Number(rows[0].seq_tup_read)).toBeLessThan(100);
  });
});
