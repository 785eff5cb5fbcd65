import { writeFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { join } from "node:path";
import { faultProxy } from "@rollcall/conformance";
import { createStoreTablesSql } from "@rollcall/postgres";
import type pg from "pg";
import { describe, expect, it, vi } from "vitest";
import { ADMIN, PostgresServer } from "../../harness/servers/postgres.ts";
import { exportOf } from "../store-export.ts";
import { postgres } from "./programs.ts";
import { cart, clientOf, outcome, poolWith, serverWithAdmin, storeWith, writesTo } from "./support.ts";

type Ids = ReturnType<typeof cart>[];

describe.skipIf(!postgres)("the connections and locks of postgresStore", async () => {
  if (!postgres) return;
  const program = postgres;
  const settings = { default_transaction_isolation: "serializable", synchronous_commit: "off" };
  // A deadlock would outlast the timeout of its request.
  const { server, admin } = await serverWithAdmin(postgres, { ...settings, deadlock_timeout: "1min" });
  const url = server.url();
  await admin.query(createStoreTablesSql());
  const sessions = async (condition: string) =>
    (await admin.query(`SELECT FROM pg_stat_activity WHERE ${condition}`)).rowCount;
  const waiting = () => sessions("wait_event_type = 'Lock'");
  /** Runs statements in a transaction. @returns a function that commits it */
  const hold = async (text: string) => {
    const client = await clientOf(url);
    await client.query(`BEGIN; ${text}`);
    return () => client.query("COMMIT");
  };
  const lock = (key: string) => hold(`SELECT FROM rollcall_states WHERE key = '${key}' FOR UPDATE`);

  it("let a claim see the state and the alarms of a commit for which it has waited", async () => {
    const [old, next] = [storeWith({ url }), storeWith({ url })];
    const writes = await writesTo(old, [cart("a1"), cart("a2")], { state: "new", alarms: [{ name: "n", at: 7 }] });
    const release = await lock("a2");
    const committed = old.commit(writes);
    await expect.poll(waiting).toBe(1);
    const claimed = next.claim([cart("a1")]);
    await expect.poll(waiting).toBe(2);
    await release();
    expect(await committed).toEqual(["ok", "ok"]);
    expect(await claimed).toMatchObject([{ state: "new", alarms: [{ name: "n", at: 7 }] }]);
  });

  const asKeys = { guardOf: () => cart("guard") };

  it.each([
    ["locks", {}],
    ["keys", asKeys],
  ])("let a claim of a few %s see the first alarm of a commit for which it has waited", async (kind, request) => {
    const [old, next] = [storeWith({ url }), storeWith({ url })];
    const ids = [cart(`${kind}1`), cart(`${kind}2`)];
    const writes = await writesTo(old, ids, { state: "new", alarms: [{ name: "n", at: 7 }] });
    const release = await lock(`${kind}2`);
    const committed = old.commit(writes);
    await expect.poll(waiting).toBe(1);
    const claimed = next.claim([cart(`${kind}1`), cart(`${kind}0`), cart(`${kind}3`)], request);
    await expect.poll(waiting).toBe(2);
    await release();
    expect(await committed).toEqual(["ok", "ok"]);
    const written = { state: "new", alarms: [{ name: "n", at: 7 }] };
    expect(await claimed).toMatchObject([written, { state: null }, { state: null }]);
  });

  it("load a few keys with one request, unless large keys follow small ones", async () => {
    const pool = poolWith({ connectionString: url, max: 1 });
    const store = storeWith({ pool });
    const [small, large] = ["small", "large"].map((name) => [1, 2, 3].map((at) => cart(name + at))) as [Ids, Ids];
    await store.commit(await writesTo(store, small, { state: "s", alarms: [{ name: "n", at: 7 }] }));
    await store.commit(await writesTo(store, large, { state: "l".repeat(3_000) }));
    const load = async (ids: Ids) => {
      const checkOuts = vi.fn();
      pool.on("acquire", checkOuts);
      const states = (await store.claim(ids, asKeys)).map(({ alarms, state }) => `${state?.length} ${alarms.length}`);
      return { state: [...new Set(states)].join(), requests: checkOuts.mock.calls.length };
    };
    expect(await load(small)).toEqual({ state: "1 1", requests: 1 });
    expect(await load(large)).toEqual({ state: "3000 0", requests: 2 });
    expect(await load(large)).toEqual({ state: "3000 0", requests: 1 });
    await load(small);
    expect(await load(small)).toEqual({ state: "1 1", requests: 1 });
  });

  it("cause no deadlock between batches with opposite orders", async () => {
    const ids = Array.from({ length: 300 }, (_, at) => cart(`b${at}`));
    const nodes = [ids, ids.toReversed(), ids, ids.toReversed()].map(async (order, node) => {
      const store = storeWith({ url });
      const change =
        node < 2 ? { alarms: [{ name: "n", at: node }] } : { alarms: [{ name: "n", at: null }], isLast: true };
      for (let round = 0; round < 10; round++) await store.commit(await writesTo(store, order, change));
    });
    expect(await outcome(Promise.all(nodes))).toBe("fine");
  });

  // Without a limit, the store first tries the statement for small records, whose response has to stay small.
  it.each([{ maxBytes: 2 ** 30 }, {}, asKeys])(
    "hold no row lock while a paused node does not read, with %j",
    async (request) => {
      const pool = poolWith({ connectionString: url, max: 1 });
      const [paused, other] = [storeWith({ pool }), storeWith({ url })];
      await paused.commit(await writesTo(paused, [cart("c1")], { state: "x".repeat(24_000_000) }));
      await paused.claim([cart("c2")]);
      const client = await pool.connect();
      const socket = (client as unknown as pg.Client).connection.stream as Socket;
      client.release();
      socket.pause();
      const claimed = paused.claim([cart("c1"), cart("c2"), cart("c3")], request);
      if ("maxBytes" in request) await expect.poll(() => sessions("wait_event = 'ClientWrite'")).toBe(1);
      else await expect.poll(() => socket.readableLength).toBeGreaterThan(0);
      expect(await outcome(other.claim([cart("c2")]))).toBe("fine");
      socket.resume();
      expect((await claimed)[0]?.state?.length).toBe(24_000_000);
    },
  );

  it.each([1, 5, 20])("hold no row lock if the last %i bytes of a request do not arrive", async (missing) => {
    const pool = poolWith({ connectionString: url, max: 1 });
    const [paused, other] = [storeWith({ pool }), storeWith({ url })];
    const ids = [cart("s1"), cart("s2")];
    await paused.commit(await writesTo(paused, ids, { state: "" }));
    const writes = await writesTo(paused, ids, { state: "late" });
    const client = await pool.connect();
    const socket = (client as unknown as pg.Client).connection.stream as Socket;
    client.release();
    const write = vi.spyOn(socket, "write").mockReturnValue(true);
    const committed = paused.commit(writes);
    await expect.poll(() => write.mock.calls.length).toBeGreaterThan(0);
    const request = Buffer.concat(write.mock.calls.map(([chunk]) => chunk as Buffer));
    write.mockRestore();
    socket.write(request.subarray(0, -missing));
    await expect.poll(() => sessions("wait_event = 'ClientRead' AND state = 'idle in transaction'")).toBe(1);
    expect(await outcome(other.claim(ids))).toBe("fine");
    socket.write(request.subarray(-missing));
    expect(await committed).toEqual(["fenced", "fenced"]);
  });

  it("commit synchronously, and leave the settings of the application's connection as they were", async () => {
    const pool = poolWith({ connectionString: url, max: 1 });
    const store = storeWith({ pool, tablePrefix: "durable" });
    await store.claim([cart(1)]);
    await admin.query(`CREATE TABLE seen (setting text);
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN INSERT INTO seen VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER note AFTER UPDATE ON durable_states INITIALLY DEFERRED
        FOR EACH ROW EXECUTE FUNCTION note()`);
    const state = async () =>
      (await pool.query("SELECT name, setting FROM pg_settings UNION ALL SELECT name, '' FROM pg_cursors")).rows;
    await pool.query("LOAD 'plpgsql'");
    const before = await state();
    for (const ids of [[cart(1)], [cart(1), cart(2)]]) await store.commit(await writesTo(store, ids, { state: "" }));
    expect((await admin.query("SELECT DISTINCT setting FROM seen")).rows).toEqual([{ setting: "on" }]);
    expect(await state()).toEqual(before);
  });

  it("make a prepared commit durable, and prepare it again on a new connection", async () => {
    const store = storeWith({ url, tablePrefix: "prepared" });
    await store.claim([cart(1)]);
    await admin.query(`CREATE TABLE commits (statement text, setting text);
      CREATE FUNCTION note_commit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF NEW.state = current_setting('transaction_isolation') AND current_query() NOT LIKE '%INSERT%' THEN
          INSERT INTO commits VALUES (substring(current_query() FROM 'EXECUTE'), current_setting('synchronous_commit'));
        END IF; RETURN NULL; END $$;
      CREATE TRIGGER note AFTER UPDATE ON prepared_states FOR EACH ROW EXECUTE FUNCTION note_commit()`);
    for (const ids of [[cart(1)], [cart(1), cart(2)]]) {
      const writes = await writesTo(store, ids, { state: "read committed" });
      expect(await store.commit(writes)).toEqual(ids.map(() => "ok"));
      await admin.query(
        "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE query LIKE '%EXECUTE%' AND pid <> pg_backend_pid()",
      );
    }
    expect((await admin.query("TABLE commits")).rows).toEqual(Array(3).fill({ statement: "EXECUTE", setting: "on" }));
  });

  it("serve a commit while many listings wait", async () => {
    const store = storeWith({ pool: poolWith({ connectionString: url, max: 2 }) });
    const writes = await writesTo(store, [cart("d")], { state: "" });
    const release = await hold("LOCK rollcall_alarms");
    const listings = Array.from({ length: 5 }, () => store.due({ collection: "x", shards: [0], until: 1, limit: 1 }));
    await expect.poll(waiting).toBeGreaterThan(0);
    expect(await store.commit(writes)).toEqual(["ok"]);
    await release();
    await Promise.all(listings);
  });

  it("let peek read a locked row, and not wait for a listing", async () => {
    const store = storeWith({ url });
    await store.commit(await writesTo(store, [cart("p")], { state: "committed" }));
    const release = await hold("UPDATE rollcall_states SET state = 'open' WHERE key = 'p'; LOCK rollcall_alarms");
    const listing = store.due({ collection: "x", shards: [0], until: 1, limit: 1 });
    await expect.poll(waiting).toBe(1);
    expect(await store.peek?.([cart("p")])).toEqual(["committed"]);
    await release();
    await listing;
  });

  it("renew a tenure while five other requests wait, and are closed when only the renewals go on", async () => {
    const store = storeWith({ url: `${url}?application_name=resting&connection_limit=6` });
    const open = () => sessions("application_name = 'resting'");
    const renew = async () =>
      store.commit(await writesTo(store, [{ collection: "shop/$/tenures", key: "node" }], { state: "" }));
    const writes = await writesTo(store, ["r1", "r2", "r3", "r4"].map(cart), { state: "" });
    expect(await open()).toBe(1);
    const release = await hold("SELECT FROM rollcall_states WHERE key LIKE 'r_' FOR UPDATE; LOCK rollcall_alarms");
    const slow = [store.keys({ collection: "x", from: "", limit: 1 }), ...writes.map((write) => store.commit([write]))];
    await expect.poll(waiting).toBe(5);
    // A claim reads the alarms, which are locked.
    const { rows } = await admin.query("INSERT INTO rollcall_states VALUES ('shop/$/tenures', 'node', 1) RETURNING *");
    expect(await store.commit([{ ...rows[0], version: 1, state: "", alarms: [], shard: 0 }])).toEqual(["ok"]);
    expect([await waiting(), await open()]).toEqual([5, 6]);
    await release();
    await Promise.all(slow);
    await expect.poll(() => renew().then(open), { interval: 600 }).toBe(1);
  });

  it("leave no statement on the server after a timeout, and work again", async () => {
    const patient = storeWith({ url });
    const writes = await writesTo(patient, [cart("e")], { state: "" });
    const release = await hold("LOCK rollcall_states");
    expect(await outcome(storeWith({ url, timeoutMs: 500 }).commit(writes))).toMatch(/^TIMED_OUT/);
    await expect.poll(waiting).toBe(0);
    await release();
    expect(await patient.commit(writes)).toEqual(["ok"]);
  });

  it("wait longer than a short query_timeout of the application's pool, which would leave the statement running", async () => {
    const store = storeWith({ pool: poolWith({ connectionString: `${url}?query_timeout=1` }), timeoutMs: 30_000 });
    const writes = await writesTo(store, [cart("q")], { state: "" });
    const release = await lock("q");
    const committed = outcome(store.commit(writes));
    await expect.poll(() => sessions("wait_event_type = 'Lock' AND now() - query_start > '50 ms'")).toBe(1);
    await release();
    expect(await committed).toBe("fine");
  });

  it("name the records that another transaction keeps locked, and change none", async () => {
    const patient = storeWith({ url });
    const ids = [cart("i1"), cart("i2"), cart("i3")];
    const writes = await writesTo(patient, ids, { state: "" });
    const release = await lock("i2");
    const store = storeWith({ url, timeoutMs: 3_000 });
    const refusal = { code: "UNAVAILABLE", locked: [cart("i2")] };
    await expect(store.commit(writes)).rejects.toMatchObject(refusal);
    await expect(store.claim([cart("i0"), ...ids])).rejects.toMatchObject(refusal);
    await release();
    expect(await patient.commit(writes)).toEqual(["ok", "ok", "ok"]);
  });

  it("name the record of an alarm that another transaction keeps locked", async () => {
    const store = storeWith({ url, timeoutMs: 3_000 });
    const ids = [cart("j1"), cart("j2")];
    await store.commit(await writesTo(store, ids, { alarms: [{ name: "n", at: 1 }] }));
    const writes = await writesTo(store, ids, { alarms: [{ name: "n", at: 2 }] });
    await hold("DELETE FROM rollcall_alarms WHERE key = 'j2'");
    await expect(store.commit(writes)).rejects.toMatchObject({ locked: [cart("j2")] });
  });

  // CREATE INDEX takes the first mode, and ALTER TABLE the second: https://www.postgresql.org/docs/current/explicit-locking.html
  it.each(["SHARE", "ACCESS EXCLUSIVE"])(
    "name only writes with alarms while their table is in %s mode",
    async (mode) => {
      const store = storeWith({ url, timeoutMs: 3_000 });
      const plain = await writesTo(store, [cart("t1"), cart("t2")], { state: "" });
      const timed = await writesTo(store, [cart("t3")], { alarms: [{ name: "n", at: 1 }] });
      await hold(`LOCK rollcall_alarms IN ${mode} MODE`);
      await expect(store.commit([...plain, ...timed])).rejects.toMatchObject({ locked: [cart("t3")] });
      expect(await store.commit(plain)).toEqual(["ok", "ok"]);
    },
  );

  it.each(["url", "pool"])("repeat a request whose idle connection turns out to be closed, with %s", async (kind) => {
    await using door = await faultProxy({ port: server.port });
    const through = server.url(ADMIN, door.port);
    const store = storeWith(kind === "url" ? { url: through } : { pool: poolWith({ connectionString: through }) });
    await store.claim([cart("f")]);
    door.cut("next");
    const writes = await writesTo(store, [cart("f")], { state: kind });
    door.cut("next");
    expect(await store.commit(writes)).toEqual(["ok"]);
    expect(door.accepted).toBeGreaterThanOrEqual(3);
  });

  it("do not report a write as fenced if only its response was lost", async () => {
    await using door = await faultProxy({ port: server.port });
    const store = storeWith({ pool: poolWith({ connectionString: server.url(ADMIN, door.port) }) });
    const writes = await writesTo(store, [cart("g")], { state: "written" });
    const release = await lock("g");
    const result = outcome(store.commit(writes));
    await expect.poll(waiting).toBe(1);
    door.cut();
    await expect.poll(waiting).toBe(2);
    await release();
    expect(await result).toMatch(/^UNAVAILABLE/);
    expect(await store.claim([cart("g")])).toMatchObject([{ state: "written" }]);
  });

  // A standby allows cursors, but no row locks: https://www.postgresql.org/docs/current/hot-standby.html
  it("read from a replica, whose states may be old, only for an export", async () => {
    await using replica = await PostgresServer.start(program);
    const pool = poolWith({ connectionString: replica.url() });
    await pool.query(createStoreTablesSql());
    const primary = storeWith({ pool });
    await primary.commit(await writesTo(primary, [cart(1)], { alarms: [{ name: "expire", at: 1 }] }));
    expect(await exportOf(replica.url())).toContain("expire");
    await writeFile(join((await pool.query("SHOW data_directory")).rows[0].data_directory, "standby.signal"), "");
    await replica.kill();
    await replica.start();
    expect(await exportOf(replica.url())).toContain("expire");
    await using snapshot = await storeWith({ url: replica.url() }).snapshot?.();
    expect(await snapshot?.read([cart(1)])).toMatchObject([{ alarms: [{ name: "expire" }] }]);
    expect(await outcome(storeWith({ url: replica.url() }).read?.([cart(1)]))).toMatch(/name the primary/);
    expect(await outcome(storeWith({ url: replica.url() }).peek?.([cart(1)]))).toMatch(
      /^UNAVAILABLE.*name the primary/,
    );
  });

  it("name the reason for which the server has ended an idle snapshot", async () => {
    const options = encodeURIComponent("-c idle_in_transaction_session_timeout=1s");
    await using snapshot = await storeWith({ url: `${url}?options=${options}` }).snapshot?.();
    const open = () => sessions("state = 'idle in transaction'");
    expect(await open()).toBe(1);
    await expect.poll(open, { timeout: 15_000 }).toBe(0);
    expect(await outcome(snapshot?.collections())).toMatch(/^TIMED_OUT.*idle-in-transaction timeout/);
  });

  it("name a read-only server as the reason for a failed claim", async () => {
    const store = storeWith({ url: `${url}?options=${encodeURIComponent("-c default_transaction_read_only=on")}` });
    expect(await outcome(store.claim([cart("h")]))).toMatch(
      /^UNAVAILABLE.*The server is read-only. If it is a replica/,
    );
  });
});
