import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { createStoreTablesSql } from "@rollcall/postgres";
import { describe, expect, it } from "vitest";
import { postgres } from "./programs.ts";
import { cart, outcome, poolWith, serverWithAdmin, storeWith, writesTo } from "./support.ts";

describe.skipIf(!postgres)("the tables of postgresStore", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres, { autovacuum: "off" });
  const url = server.url();
  const userUrl = async (name: string) => {
    await admin.query(`CREATE USER ${name} PASSWORD 'secret'`);
    return server.url({ name, secret: "secret" });
  };

  it("are opened with version 1 of the schema", async () => {
    await admin.query(await readFile(new URL("store-schema-1.sql", import.meta.url), "utf8"));
    const store = storeWith({ url, createTable: false });
    expect(await store.keys({ collection: "shop/cart", from: "", limit: 9 })).toEqual(["alice", "bob"]);
    expect(await store.due({ collection: "shop/cart", shards: [17, 1_023], until: 2e12, limit: 9 })).toEqual([
      { key: "bob", at: 1_798_308_000_000 },
      { key: "alice", at: 1_798_390_800_000 },
    ]);
    expect(await store.claim([cart("alice"), { collection: "shop/singleton/invoices", key: "" }])).toMatchObject([
      {
        state: '{"format":1,"migrations":0,"values":{"items":["tea","Käse 🧀"]}}',
        alarms: [{ name: "expire", at: 1_798_390_800_000 }],
      },
      { version: 9_000_000_000_000_001, alarms: [] },
    ]);
    const writes = await writesTo(store, [cart("alice")], { state: "{}", alarms: [{ name: "expire", at: 1 }] });
    expect(await store.commit(writes)).toEqual(["ok"]);
  });

  it("are created by many nodes at once, and their SQL can run again", async () => {
    const stores = Array.from({ length: 8 }, () => storeWith({ url, tablePrefix: 'many "nodes"' }));
    // Holds each node just before it creates a table.
    await admin.query("BEGIN; LOCK pg_type IN SHARE MODE");
    const claims = Promise.all(stores.map((store, at) => store.claim([cart(at)])));
    await expect.poll(async () => (await admin.query("SELECT FROM pg_locks WHERE NOT granted")).rowCount).toBe(8);
    await admin.query("COMMIT");
    await claims;
    await admin.query(createStoreTablesSql({ tablePrefix: 'many "nodes"' }));
    expect((await admin.query('SELECT FROM "many ""nodes""_states"')).rowCount).toBe(8);
  });

  it("have not vanished if another connection creates them while a response is under way", async () => {
    const pool = poolWith({ connectionString: url });
    const store = storeWith({ pool, tablePrefix: "overtaken" });
    const slow = await pool.connect();
    const socket = slow.connection.stream as Socket;
    slow.release();
    socket.pause();
    const listing = store.keys({ collection: "shop/cart", from: "", limit: 1 });
    await expect.poll(() => socket.readableLength).toBeGreaterThan(0);
    await store.claim([]);
    socket.resume();
    expect(await listing).toEqual([]);
  });

  it("can be created by an administrator, with the SQL and the rights that the errors name", async () => {
    const options = { url: await userUrl("clerk"), tablePrefix: "by_hand" };
    const sql = createStoreTablesSql(options);
    const claim = (createTable: boolean) => outcome(storeWith({ ...options, createTable }).claim([cart(1)]));
    expect(await claim(false)).toMatch(/^MISCONFIGURED/);
    expect(await claim(false)).toContain(sql);
    expect(await claim(true)).toMatch(/^FORBIDDEN.*CREATE TABLE/);
    await admin.query(sql);
    await admin.query(`${/GRANT .*"/.exec(await claim(true))} TO clerk`);
    const store = storeWith(options);
    const writes = await writesTo(store, [cart(1)], { alarms: [{ name: "a", at: null }], isLast: true });
    expect(await store.commit(writes)).toEqual(["ok"]);
  });

  it("are not created again after they have vanished, and work when they are back", async () => {
    const store = storeWith({ url, tablePrefix: "moved" });
    const writes = await writesTo(store, [cart(1)], { state: "kept" });
    const move = (from: string, to: string) =>
      admin.query(
        `ALTER TABLE ${from}.moved_states SET SCHEMA ${to}; ALTER TABLE ${from}.moved_alarms SET SCHEMA ${to}`,
      );
    await admin.query("CREATE SCHEMA archive");
    await move("public", "archive");
    for (const request of [() => store.commit(writes), () => store.claim([cart(1)])]) {
      expect(await outcome(request())).toMatch(/^MISCONFIGURED.*"moved_states" and "moved_alarms" have vanished/);
    }
    await move("archive", "public");
    expect(await store.commit(writes)).toEqual(["ok"]);
  });

  it.each(["states", "alarms"])("are refused by a new node if that of the %s is missing", async (kind) => {
    await admin.query(`${createStoreTablesSql({ tablePrefix: kind })} DROP TABLE ${kind}_${kind}`);
    const store = storeWith({ url, tablePrefix: kind });
    expect(await outcome(store.claim([cart(1)]))).toContain(`"${kind}_${kind}" has vanished`);
  });

  it.each(["claim", "read"] as const)("are not read beyond maxBytes by %s", async (method) => {
    const pool = poolWith({ connectionString: url, max: 1 });
    const store = storeWith({ pool, tablePrefix: method });
    const ids = [cart("z"), cart("y"), cart("a"), cart("b")];
    await store.commit(await writesTo(store, ids.slice(0, 2), { state: "ä", alarms: [{ name: "ö", at: 1 }] }));
    await store.commit(await writesTo(store, ids.slice(2), { state: randomBytes(50_000).toString("hex") }));
    const lengthWith = async (maxBytes?: number) => (await store[method]?.(ids, { maxBytes }))?.length;
    const largeReads = async () => {
      await pool.query("SELECT pg_stat_force_next_flush()");
      const text = "SELECT toast_blks_hit + toast_blks_read AS blocks FROM pg_statio_user_tables WHERE relname = $1";
      return (await pool.query(text, [`${method}_states`])).rows;
    };
    const before = await largeReads();
    expect(await Promise.all([0, 4, 5, 8].map(lengthWith))).toEqual([1, 1, 2, 2]);
    expect(await largeReads()).toEqual(before);
    expect(await Promise.all([9, undefined].map(lengthWith))).toEqual([3, 4]);
  });

  it("are refused while row security would hide the alarms", async () => {
    const store = storeWith({ url: await userUrl("secured"), tablePrefix: "secured" });
    await admin.query(`${createStoreTablesSql({ tablePrefix: "secured" })}
      GRANT ALL ON secured_states, secured_alarms TO secured; ALTER TABLE secured_alarms ENABLE ROW LEVEL SECURITY`);
    const due = () => outcome(store.due({ collection: "shop/cart", shards: [0], until: 1, limit: 1 }));
    expect(await due()).toMatch(/^FORBIDDEN.*CREATE POLICY rollcall ON "secured_alarms"/);
    await admin.query("CREATE POLICY rollcall ON secured_alarms TO secured USING (true)");
    expect(await due()).toBe("fine");
  });

  it("are refused in a database that cannot hold all strings", async () => {
    await admin.query("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
    const store = storeWith({ url: url.replace(/postgres$/, "latin") });
    expect(await outcome(store.claim([cart(1)]))).toMatch(/^MISCONFIGURED.*is LATIN1.*UTF8/);
  });

  it("keep strings that look like quotes or separators", async () => {
    const store = storeWith({ url, tablePrefix: "quotes" });
    for (const text of ["$r$; SELECT 1; --", "$r", "a$", "$$", "\\'; --", "$1", "\x01", "NULL", ""]) {
      for (const ids of [[cart(text)], [cart(text), cart("other")]]) {
        await store.commit(await writesTo(store, ids, { state: text + ids.length + text }));
        expect(await store.claim([cart(text)])).toMatchObject([{ state: text + ids.length + text }]);
      }
      expect(await store.keys({ collection: "shop/cart", from: text, limit: 1 })).toEqual([text]);
    }
  });

  it("keep the empty key with an empty state as the only write of a commit", async () => {
    const store = storeWith({ url, tablePrefix: "empty" });
    const change = { state: "", alarms: [{ name: "a", at: 1 }] };
    expect(await store.commit(await writesTo(store, [cart("")], change))).toEqual(["ok"]);
    expect(await store.claim([cart("")])).toMatchObject([change]);
  });

  it("repeat no version after a backup was restored", async () => {
    const store = storeWith({ url, tablePrefix: "restored" });
    await store.claim([cart(1)]);
    await admin.query("CREATE TABLE backup AS TABLE restored_states");
    const writes = await writesTo(store, [cart(1)]);
    await admin.query("TRUNCATE restored_states; INSERT INTO restored_states TABLE backup");
    await store.claim([cart(1)]);
    expect(await store.commit(writes)).toEqual(["fenced"]);
  });

  it("lose the row of a last write, unless its version is ahead of the server's clock", async () => {
    const store = storeWith({ url, tablePrefix: "last" });
    const fenced = await writesTo(store, [cart("fenced")], { isLast: true });
    await store.claim([cart("ahead"), cart("fenced")]);
    await admin.query("UPDATE last_states SET version = 9e15 WHERE key = 'ahead'");
    await store.commit([...fenced, ...(await writesTo(store, [cart("ahead"), cart("usual")], { isLast: true }))]);
    const { rows } = await admin.query("SELECT key FROM last_states ORDER BY key");
    expect(rows).toEqual([{ key: "ahead" }, { key: "fenced" }]);
  });

  it.each([
    ["no statistics", "fresh", "SELECT"],
    ["the statistics of empty tables", "stale", "VACUUM (ANALYZE, TRUNCATE false) stale_states, stale_alarms"],
    ["current statistics", "known", "SELECT"],
  ])("are read only where a request needs them, with %s", async (_, tablePrefix, maintenance) => {
    const pool = poolWith({ connectionString: url, max: 1 });
    const [states, alarms] = [`${tablePrefix}_states`, `${tablePrefix}_alarms`];
    const fill = `INSERT INTO ${states} SELECT 'shop/cart', n, 1, '{}' FROM generate_series(1, 20000) AS n;
      INSERT INTO ${alarms} SELECT 'shop/cart', n, 'a', 1000 + n, 0 FROM generate_series(1, 20000) AS n`;
    await pool.query(createStoreTablesSql({ tablePrefix }));
    if (tablePrefix === "stale") await pool.query(`${fill}; DELETE FROM ${states}; DELETE FROM ${alarms}`);
    await pool.query(maintenance);
    await pool.query(fill);
    if (tablePrefix === "known") await pool.query(`ANALYZE ${states}, ${alarms}`);
    const rowsRead = async () => {
      await pool.query("SELECT pg_stat_force_next_flush()");
      const { rows } = await pool.query(
        "SELECT sum(pg_stat_get_tuples_returned(oid)) FROM pg_class WHERE starts_with(relname, $1)",
        [tablePrefix],
      );
      return Number(rows[0].sum);
    };
    const before = await rowsRead();

    const store = storeWith({ pool, tablePrefix });
    const ids = Array.from({ length: 20 }, (_, at) => cart(1 + 900 * at));
    const changes = [
      { name: "a", at: null },
      { name: "b", at: 5 },
    ];
    await store.commit(await writesTo(store, ids, { state: "[]", alarms: changes }));
    await store.commit(await writesTo(store, [cart(2)], { state: "[]" }));
    await store.due({ collection: "shop/cart", shards: [0, 1], until: 1e6, after: { key: "", at: 9e3 }, limit: 20 });
    await store.commit(await writesTo(store, ids, { state: null, alarms: [{ name: "b", at: null }], isLast: true }));
    await store.claim([cart("0")]);
    expect(await store.peek?.([cart(2), ...ids])).toEqual(["[]", ...ids.map(() => null)]);
    await store.keys({ collection: "shop/cart", from: "", limit: 20 });
    expect(await store.read?.([cart(2), cart("none")])).toMatchObject([{ state: "[]" }, null]);
    expect(await store.collections?.()).toEqual(["shop/cart"]);
    expect((await rowsRead()) - before).toBeLessThan(1_000);
  });

  it("get no new entries in their index from writes of states", async () => {
    const pool = poolWith({ connectionString: url, max: 1 });
    const store = storeWith({ pool, tablePrefix: "hot" });
    await store.claim([cart(0)]);
    await pool.query(
      "INSERT INTO hot_states SELECT 'shop/cart', n, 1, repeat('x', 256) FROM generate_series(1, 999) n",
    );
    const ids = Array.from({ length: 30 }, (_, at) => cart(1 + 30 * at));
    for (let round = 0; round < 10; round++) await store.commit(await writesTo(store, ids, { state: "y".repeat(256) }));
    await pool.query("SELECT pg_stat_force_next_flush()");
    const { rows } = await pool.query("SELECT * FROM pg_stat_user_tables WHERE relname = 'hot_states'");
    expect(rows).toMatchObject([{ n_tup_upd: "600", n_tup_hot_upd: "600" }]);
  });
});
