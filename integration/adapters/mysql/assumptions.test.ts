/** What the adapter assumes of the servers. The comments name the sections of their manuals. */
import { inspect } from "node:util";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { faultProxy } from "@rollcall/conformance";
import type { RecordWrite, Store } from "@rollcall/core/store";
import { createTablesSql, type MysqlStoreOptions, mysqlBackend, mysqlLease, mysqlStore } from "@rollcall/mysql";
import { createConnection, createPool, type RowDataPacket } from "mysql2/promise";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import { MysqlServer } from "../../harness/servers/mysql.ts";
import { exportOf } from "../store-export.ts";
import { expectOneServiceAtATime } from "../two-services.ts";
import { mariadb, mysql } from "./programs.ts";
import { documentedRights } from "./registry.ts";
import { unusualPool } from "./unusual-pool.ts";
import { wiretap } from "./wiretap.ts";

const idOf = (key: string) => ({ collection: "shop/cart", key });
const failureOf = (asking: Promise<unknown>) => asking.then(() => expect.unreachable("It has succeeded."), Object);
const ALARM = [{ name: "expire", at: 1 }];

async function prepare(store: Store, key: string, content: Partial<RecordWrite> = {}): Promise<RecordWrite> {
  const [record] = await store.claim([idOf(key)]);
  return { ...idOf(key), version: record?.version ?? 0, state: "new", alarms: [], shard: 0, ...content };
}

for (const program of [mariadb, mysql]) {
  if (!program) {
    it.skip("the assumptions about a server that is not available");
    continue;
  }
  const authority = await Authority.create((end) => afterAll(async () => void (await end())));
  const { certificateFile, keyFile } = await authority.issue("server", "DNS:db.example,IP:127.0.0.1");
  const settings = { ssl_cert: certificateFile, ssl_key: keyFile, max_allowed_packet: "1M", sql_mode: "" };
  const server = await MysqlServer.start(program, { ...settings, log_bin: "binlog", sync_binlog: 1, server_id: 1 });
  afterAll(() => server[Symbol.asyncDispose]());
  let places = 0;

  const open = (options: MysqlStoreOptions = { url: server.url() }) => {
    const tablePrefix = options.tablePrefix ?? `t${++places}`;
    const store = mysqlStore({ ...options, tablePrefix, timeoutMs: 10_000 });
    onTestFinished(async () => await store[Symbol.asyncDispose]());
    return { store, tablePrefix };
  };
  const lock = async (tablePrefix: string, key: string) => {
    const person = await createConnection({ socketPath: server.socket, user: "root", database: "shop" });
    onTestFinished(() => person.end());
    await person.query("BEGIN");
    await person.query(
      `SELECT 1 FROM ${tablePrefix}_states WHERE collection = 'shop/cart' AND \`key\` = ? FOR UPDATE`,
      [key],
    );
  };
  const setGlobal = async (during: string, after: string) => {
    await server.run(`SET GLOBAL ${during}`);
    onTestFinished(async () => void (await server.run(`SET GLOBAL ${after}`)));
  };

  describe(`on ${program.kind}`, () => {
    it("the backend gives its records to one service at a time", () =>
      expectOneServiceAtATime(
        (service) => mysqlBackend({ url: server.url(), tablePrefix: "two", service }),
        "tablePrefix",
      ));

    it("the store refuses a URL that names no database", () => {
      expect(() => open({ url: server.url().replace("/shop", "") })).toThrow("url must be");
    });

    // MySQL gives each unknown user one of three authentication plugins at random, and 8.4 does not load one of the three.
    it("an unknown user gets UNAUTHENTICATED, whichever authentication plugin the server chooses", async () => {
      for (let number = 0; number < 30; number++) {
        const { store } = open({ url: server.url({ name: `unknown_${number}`, secret: "sesame" }) });
        expect(await failureOf(store.claim([idOf("a")]))).toMatchObject({ code: "UNAUTHENTICATED" });
      }
    });

    const tapped = async () => {
      const tap = await wiretap(server.port);
      return { tap, ...open({ url: `${server.url(undefined, tap.port)}?ssl=false&allowPublicKeyRetrieval=true` }) };
    };

    it.each([1, 999])(
      "loading and writing %i new keys takes six round trips, and no clause that Vitess lacks",
      async (length) => {
        const { store, tap } = await tapped();
        const tripsFor = async (prefix: string) => {
          const [before, ids] = [tap.roundTrips, Array.from({ length }, (_, at) => idOf(prefix + at))];
          const [, ...records] = await store.claim([idOf("identity"), ...ids], { maxBytes: 2 ** 23 });
          await store.commit(
            ids.map((id, at) => ({ ...id, version: records[at]?.version ?? 0, state: "new", alarms: [], shard: 0 })),
          );
          return tap.roundTrips - before;
        };
        await tripsFor("first");
        expect(await tripsFor("second")).toBe(6);
        await failureOf(store.claim([idOf("k".repeat(1_601))]));
        expect(tap.sent.join()).not.toMatch(/CHAIN|RELEASE/);
      },
    );

    const asKeys = { peeked: idOf("identity"), guardOf: () => idOf("lock") };

    // "INSERT ... ON DUPLICATE KEY UPDATE Statement": the count is 1 for a new row, and 2 for an updated one.
    it.each([
      ["keys", 2, asKeys],
      ["locks", 4, {}],
    ])("loading %s that exist takes %i round trips, and fences their last owner", async (_, trips, request) => {
      const { store, tap } = await tapped();
      const ids = ["identity", "a", "b"].map(idOf);
      await store.claim(ids);
      await store.claim(ids, request);
      const old = await prepare(store, "a");
      const before = tap.roundTrips;
      const [, record] = await store.claim(ids, request);
      expect(tap.roundTrips - before).toBe(trips);
      expect(await store.commit([old])).toEqual(["fenced"]);
      expect(await store.commit([{ ...old, version: record?.version ?? 0 }])).toEqual(["ok"]);
    });

    it.each([
      ["written", { alarms: ALARM }, { state: "new", alarms: ALARM }],
      ["removed", { state: null, isLast: true }, { state: null, alarms: [] }],
    ])("a load has the key that was %s between its read and its update", async (_, content, expected) => {
      const { store, tablePrefix, tap } = await tapped();
      const { store: old } = open({ url: server.url(), tablePrefix });
      for (const key of "ab") await old.commit([await prepare(old, key, { state: "old" })]);
      const writes = [await prepare(old, "a", content)];
      tap.before = async (chunk) => chunk.includes("SET version = GREATEST") && old.commit(writes.splice(0));
      const [, ...records] = await store.claim(["identity", "a", "b"].map(idOf), asKeys);
      expect(records).toMatchObject([expected, { state: "old" }]);
    });

    it("a key that is created and removed during a load of many long keys gets a higher version", async () => {
      const { store, tablePrefix, tap } = await tapped();
      const { store: old } = open({ url: server.url(), tablePrefix });
      const ids = [...Array.from({ length: 200 }, (_, at) => idOf(`${at}`.padEnd(300))), idOf("removed")];
      let removed = Infinity;
      tap.before = async (chunk) => {
        if (!chunk.includes("removed") || removed < Infinity) return;
        const write = await prepare(old, "removed", { state: null, isLast: true });
        removed = write.version;
        await old.commit([write]);
      };
      expect((await store.claim(ids, { guardOf: asKeys.guardOf })).at(-1)?.version).toBeGreaterThan(removed + 1);
    });

    // "Range Optimization": above range_optimizer_max_mem_size, the server scans.
    it("the largest batch does not wait for a locked row between its own", async () => {
      const { store, tablePrefix } = open();
      const ids = Array.from({ length: 999 }, (_, at) => idOf(`${at}`.padEnd(240)));
      await prepare(store, "5a");
      await lock(tablePrefix, "5a");
      for (const isLast of [false, true]) {
        const records = await store.claim(ids);
        const writes = ids.map((id, at) => ({
          ...id,
          version: records[at]?.version ?? 0,
          state: null,
          alarms: [],
          shard: 0,
          isLast,
        }));
        expect(await store.commit(writes)).not.toContain("fenced");
      }
    });

    // "Statements That Cause an Implicit Commit": SET autocommit = 1, if the value is not already 1.
    it("a transaction is not confirmed if the server refuses its commit", async () => {
      const { store, tap } = await tapped();
      const write = await prepare(store, "a", { alarms: ALARM });
      const backup = await createConnection({ socketPath: server.socket, user: "root" });
      onTestFinished(() => backup.end());
      tap.before = async (chunk) => chunk.includes("autocommit = 1") && backup.query("FLUSH TABLES WITH READ LOCK");
      await failureOf(store.commit([write]));
      tap.before = async () => {};
      await backup.query("UNLOCK TABLES");
      expect(await store.read?.([idOf("a")])).toEqual([{ version: write.version, state: null, alarms: [] }]);
    });

    it("a load has all alarms of records that have thousands", async () => {
      const { store } = open();
      const alarms = Array.from({ length: 700 }, (_, at) => ({ name: `${at}`, at }));
      for (const key of "abc") await store.commit([await prepare(store, key, { alarms })]);
      const records = await store.claim([..."abc"].map(idOf), { maxBytes: 2 ** 23 });
      expect(records.map((record) => record.alarms.length)).toEqual([700, 700, 700]);
    });

    it("alarms are found after their index was dropped, with one warning", async () => {
      const { store, tablePrefix } = open();
      await store.commit([await prepare(store, "a", { alarms: ALARM })]);
      await server.run(`DROP INDEX due ON ${tablePrefix}_alarms`);
      const warnings: string[] = [];
      const logger = { warn: (_: object, message: string) => void warnings.push(message) };
      const query = { collection: "shop/cart", shards: [0], until: 1, limit: 1 };
      for (const _ of [1, 2]) expect(await store.due(query, { logger })).toEqual([{ key: "a", at: 1 }]);
      expect(warnings).toEqual([expect.stringContaining("CREATE INDEX due")]);
    });

    // "The binary Collation Compared to _bin Collations"; "InnoDB Limits": 3,072 bytes for an index.
    it("keys that differ in case, accents or trailing blanks stay apart, and the longest ones fit", async () => {
      const { store } = open();
      const keys = ["a", "A", "á", "a ", "k".repeat(1_600)];
      const writes = [];
      for (const key of keys)
        writes.push(await prepare(store, key, { state: key, alarms: [{ name: "€".repeat(256), at: 1 }] }));
      await store.commit(writes);
      expect(await store.peek?.(keys.map(idOf))).toEqual(keys);
    });

    // "Server SQL Modes": without strict mode, a value that is too long is cut.
    it("a key that is too long is rejected instead of truncated, although the server is not strict", async () => {
      const { store } = open();
      expect(await failureOf(store.claim([idOf("k".repeat(1_601))]))).toMatchObject({ isRejected: true });
    });

    // "Out-of-Range and Overflow Handling": an overflow in an expression is an error, whatever the SQL mode.
    it.each([
      ["is not strict", "NO_AUTO_VALUE_ON_ZERO,NO_DIR_IN_CREATE"],
      ["has failed in its set-up", "UNKNOWN"],
    ])("a stale batch is fenced after a session %s", async (_, mode) => {
      const { store, tablePrefix, tap } = await tapped();
      const { store: next } = open({ url: server.url(), tablePrefix });
      const writes = await Promise.all([..."abc"].map((key) => prepare(next, key, { state: "old" })));
      await next.commit([await prepare(next, "b"), await prepare(next, "c")]);
      const newer = await next.read?.(writes.slice(1));
      const strict = "'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'";
      tap.replacement = [strict, `'${mode}'`.padEnd(strict.length)];
      if (mode === "UNKNOWN") {
        await failureOf(store.commit(writes));
        tap.replacement = undefined;
      }
      expect(await store.commit(writes)).toEqual(["ok", "fenced", "fenced"]);
      expect(await next.read?.(writes.slice(1))).toEqual(newer);
      expect(tap.sent.join()).toContain(strict);
      expect(tap.connections).toBe(mode === "UNKNOWN" ? 2 : 1);
    });

    it("of a batch of plain states, only those whose record was claimed again or removed are fenced", async () => {
      const { store } = open();
      const writesOf = async (keys: string) => await Promise.all([...keys].map((key) => prepare(store, key)));
      const claimed = await writesOf("abc");
      await store.claim([idOf("b")]);
      expect(await store.commit(claimed)).toEqual(["ok", "fenced", "ok"]);

      const removed = await writesOf("def");
      await store.commit([await prepare(store, "e", { state: null, isLast: true })]);
      expect(await store.commit(removed)).toEqual(["ok", "fenced", "ok"]);
      const states = await store.peek?.([..."abcdef"].map(idOf));
      expect(states).toEqual(["new", null, "new", "new", null, "new"]);
    });

    it("an applied write is not reported as fenced if its record is claimed before the outcome is known", async () => {
      const { store, tablePrefix, tap } = await tapped();
      const { store: next } = open({ url: server.url(), tablePrefix });
      const writes = [await prepare(store, "applied"), await prepare(store, "removed")];
      await next.commit([await prepare(next, "removed", { state: null, isLast: true })]);
      tap.before = async (chunk) => chunk.includes("UNION ALL") && next.claim([idOf("applied")]);
      const error = await failureOf(store.commit(writes));
      expect(error).toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("not known which") });
      expect(error.isRejected).toBeUndefined();
      expect(await next.peek?.(writes)).toEqual(["new", null]);
    });

    // "Packet Too Large": the server closes the connection.
    it("a batch above max_allowed_packet is divided, and a single state above it is rejected with advice", async () => {
      const { store } = open();
      const writes = [];
      for (const key of "abcde") writes.push(await prepare(store, key, { state: key.repeat(400_000) }));
      expect(await store.commit(writes)).toEqual(Array(5).fill("ok"));
      const error = await failureOf(store.commit([await prepare(store, "f", { state: "f".repeat(2 ** 20) })]));
      expect(error).toMatchObject({ isRejected: true, message: expect.stringContaining("max_allowed_packet") });
    });

    it("an error does not quote a state that the server's own message contains", async () => {
      const { store, tablePrefix } = open();
      const writes = [await prepare(store, "a", { state: "private" }), await prepare(store, "b", { state: "private" })];
      await server.run(`ALTER TABLE ${tablePrefix}_states ADD UNIQUE (state(20))`);
      await store.commit(writes.slice(0, 1));
      const error = await failureOf(store.commit(writes.slice(1)));
      expect(error).toMatchObject({ isRejected: true, message: expect.stringContaining(`127.0.0.1:${server.port}`) });
      expect(inspect(error, { depth: 9 })).not.toContain("private");
    });

    // "Server Error Message Reference": MySQL gives error 1366 the SQLSTATE HY000.
    it("a state that does not fit a generated column is rejected", async () => {
      const { store, tablePrefix } = open();
      const write = await prepare(store, "a", { state: "no number" });
      await server.run(`ALTER TABLE ${tablePrefix}_states ADD total INT AS (LEFT(state, 9)) STORED`);
      expect(await failureOf(store.commit([write]))).toMatchObject({ isRejected: true });
    });

    // "Locks Set by Different SQL Statements in InnoDB": a scan locks each row that it passes.
    it("a locked row is named, and does not delay its neighbours", async () => {
      const { store, tablePrefix } = open();
      const [a, b, c] = [await prepare(store, "a"), await prepare(store, "b"), await prepare(store, "c")];
      await lock(tablePrefix, "b");
      expect(await failureOf(store.commit([a, b, c]))).toMatchObject({ locked: [idOf("b")] });
      expect(await store.commit([a, { ...c, state: null, isLast: true }])).toEqual(["ok", "ok"]);
      expect(await store.claim([idOf("a"), idOf("ab"), idOf("bb")])).toHaveLength(3);
    });

    // "Server System Variables", lock_wait_timeout: it applies to metadata locks, and gives ER_LOCK_WAIT_TIMEOUT.
    it("a lock of the whole server is not blamed on a row", async () => {
      const pool = createPool({ socketPath: server.socket, user: "root", database: "shop" });
      onTestFinished(() => pool.end());
      const { store, tablePrefix } = open({ pool });
      await prepare(store, "a");
      await lock(tablePrefix, "a");
      const backup = await createConnection({ socketPath: server.socket, user: "root" });
      onTestFinished(() => backup.end());
      await backup.query("FLUSH TABLES WITH READ LOCK");
      const error = await failureOf(store.claim([idOf("a")]));
      expect(error).toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("whole server is locked") });
      expect(error.locked).toBeUndefined();
    });

    it("rollcall store export reads from a read-only server", async () => {
      const { store, tablePrefix } = open();
      await store.commit([await prepare(store, "a", { state: null, alarms: ALARM })]);
      await setGlobal("read_only = ON", "read_only = OFF");
      const url = `${server.url()}?tablePrefix=${tablePrefix}`;
      expect(await exportOf(url)).toContain("expire");
    });

    it("the start of a snapshot has a timeout that names the server, and ends when its signal aborts", async () => {
      await using door = await faultProxy({ port: server.port });
      const { store, tablePrefix } = open({ url: server.url(undefined, door.port) });
      await using hasty = mysqlStore({ url: server.url(undefined, door.port), tablePrefix, timeoutMs: 1_000 });
      await prepare(store, "a");
      door.stall();
      const controller = new AbortController();
      const aborted = store.snapshot?.(controller).catch((reason) => reason);
      const message = expect.stringContaining(`:${door.port}`);
      await expect(hasty.snapshot?.()).rejects.toMatchObject({ code: "TIMED_OUT", message });
      controller.abort("enough");
      expect(await aborted).toBe("enough");
    });

    // "Server System Variables", wait_timeout: it also ends a session that is in a transaction.
    it("a node that falls silent in a transaction does not keep its rows locked", async () => {
      await using door = await faultProxy({ port: server.port });
      const { store: silent, tablePrefix } = open({ url: server.url(undefined, door.port) });
      const { store: other } = open({ url: server.url(), tablePrefix });
      const write = await prepare(silent, "a", { alarms: ALARM });
      await server.run(`CREATE TRIGGER ${tablePrefix} BEFORE INSERT ON ${tablePrefix}_alarms FOR EACH ROW
        DO GET_LOCK('${tablePrefix}', 0) + SLEEP(0.5)`);
      const committing = failureOf(silent.commit([write]));
      const isInTrigger = async () => (await server.run(`SELECT IS_USED_LOCK('${tablePrefix}') AS id`))[0]?.id !== null;
      await expect.poll(isInTrigger, { interval: 10 }).toBe(true);
      door.stall();
      expect(await other.claim([idOf("a")])).toMatchObject([{ state: null, alarms: [] }]);
      await silent[Symbol.asyncDispose]();
      await committing;
    });

    // "Server System Variables", read_only: it does not apply to administrators, such as the user of this test.
    it("a replica confirms and reads nothing, and is used as soon as it is promoted", async () => {
      await using backend = mysqlBackend({ url: server.url(), tablePrefix: "replica" }).open({ system: "shop" });
      const store = backend.store as Store;
      const write = await prepare(store, "a");
      await setGlobal("read_only = ON", "read_only = OFF");
      for (const ask of [
        () => store.commit([write]),
        () => store.commit([{ ...write, alarms: ALARM }]),
        () => store.commit([write, { ...write, ...idOf("new"), guard: write }]),
        () => store.claim([idOf("a")]),
        () => store.due({ collection: "shop/cart", shards: [0], until: 1, limit: 1 }),
        () => store.read?.([idOf("a")]),
        () => store.collections?.(),
        () => backend.lease?.acquire("key", { owner: "one" }),
        () => backend.discovery.lookup(),
      ]) {
        const error = await failureOf(Promise.resolve(ask()));
        expect(error).toMatchObject({ code: "UNAVAILABLE", message: expect.stringMatching(/read-only.*primary/) });
      }
      await expect(store.commit([write])).rejects.toMatchObject({ isReadOnly: true });
      expect(await store.read?.([idOf("a")], { acceptsReplica: true })).toMatchObject([{ version: write.version }]);
      await server.run("SET GLOBAL read_only = OFF");
      expect(await store.commit([write])).toEqual(["ok"]);
    });

    // "Setting The Binary Log Format": a global value applies only to later sessions. So does max_allowed_packet.
    it.each([
      ["binlog_format = STATEMENT", "binlog_format = ROW", "binlog_format = ROW", 1],
      ["max_allowed_packet = 1048576", "max_allowed_packet = 4194304", "max_allowed_packet = 1048576", 2 ** 20],
    ])("a write that failed with %s succeeds once the setting is corrected", async (wrong, right, usual, size) => {
      const { store: first, tablePrefix } = open();
      const write = await prepare(first, "a", { state: "s".repeat(size) });
      await setGlobal(wrong, usual);
      const { store } = open({ url: server.url(), tablePrefix });
      expect((await failureOf(store.commit([write]))).message).toContain(wrong.split(" ")[0]);
      await server.run(`SET GLOBAL ${right}`);
      expect(await store.commit([write])).toEqual(["ok"]);
    });

    // "Server System Variables", max_prepared_stmt_count: 0 disables prepared statements.
    it.each([
      ["binlog_format", "STATEMENT", "ROW"],
      ["max_prepared_stmt_count", "0", "DEFAULT"],
    ])("a node does not join with %s = %s, and names the setting", async (name, wrong, usual) => {
      await setGlobal(`${name} = ${wrong}`, `${name} = ${usual}`);
      await using system = await ClusterSystem.start("shop", (settings) => {
        settings.backend = mysqlBackend({ url: server.url(), tablePrefix: `t${++places}` });
        settings.node.host = "127.0.0.1";
        settings.node.port = 0;
        settings.logger = quietLogger;
      });
      await expect.poll(() => system.cluster.joined({ timeoutMs: 200 }).catch(String)).toContain(name);
    });

    // "InnoDB Startup Options and System Variables"; "Binary Logging Options and Variables".
    it("settings that can lose confirmed writes give one warning, and safe ones give none", async () => {
      const warnings: string[] = [];
      const request = { logger: { warn: (_: object, message: string) => void warnings.push(message) } };
      const { store: first, tablePrefix } = open();
      await first.claim([idOf("a")], request);
      expect(warnings.splice(0)).toEqual([expect.stringMatching(/created .*_alarms` and .*_states`/)]);
      await setGlobal("innodb_flush_log_at_trx_commit = 2", "innodb_flush_log_at_trx_commit = 1");
      await setGlobal("sync_binlog = 0", "sync_binlog = 1");
      const { store } = open({ url: server.url(), tablePrefix });
      for (const key of "ab") await store.claim([idOf(key)], request);
      expect(warnings).toEqual([expect.stringMatching(/innodb_flush_log_at_trx_commit is 2.*sync_binlog is 0/)]);
    });

    // "mysql_affected_rows()": changed rows without CLIENT_FOUND_ROWS; "autocommit, Commit, and Rollback".
    it("a backend works with an unusual pool, and leaves it open and its settings as they were", async () => {
      const pool = unusualPool(server.url(), program, 4).promise();
      onTestFinished(() => pool.end());
      const sessions = async () => {
        const connections = await Promise.all([1, 2, 3, 4].map(() => pool.getConnection()));
        const sql = `SHOW SESSION VARIABLES WHERE Variable_name RLIKE 'timeout|^sql_|isolation|read_only|max_join|autocommit|in_transaction'`;
        const all = [];
        for (const connection of connections) {
          await connection.query("SET @old = @@sql_select_limit, @big = @@sql_big_selects");
          await connection.query("SET sql_select_limit = 1000, sql_big_selects = 1");
          const options = { sql, nestTables: false, typeCast: (_: unknown, next: () => unknown) => next() };
          all.push((await connection.query<RowDataPacket[]>(options))[0]);
          await connection.query("SET sql_select_limit = @old, sql_big_selects = @big");
          connection.release();
        }
        return all;
      };
      const before = await sessions();
      {
        await using backend = mysqlBackend({ pool, tablePrefix: "unusual" }).open({ system: "shöp€" });
        const store = backend.store as Store;
        const state = "\\'€";
        expect(await store.commit([await prepare(store, state, { state, alarms: ALARM })])).toEqual(["ok"]);
        expect(await store.commit([await prepare(store, state, { state })])).toEqual(["ok"]);
        await failureOf(store.claim([idOf("k".repeat(1_601))]));
        expect(await backend.lease?.acquire("€", { owner: "one" })).toBeDefined();
        expect(await backend.discovery.lookup()).toEqual([]);
        expect(await server.run("SELECT state FROM unusual_states")).toEqual([{ state: Buffer.from(state) }]);
      }
      expect(await sessions()).toEqual(before);
    });

    it("a store whose requests all wait leaves connections of a shared pool to the lease", async () => {
      const pool = createPool({ uri: server.url(), connectionLimit: 4, allowPublicKeyRetrieval: true });
      onTestFinished(() => pool.end());
      await using backend = mysqlBackend({ pool, tablePrefix: "busy" }).open({ system: "shop" });
      const store = backend.store as Store;
      await prepare(store, "a");
      await backend.lease?.check?.();
      await lock("busy", "a");
      let ended = 0;
      for (let count = 0; count < 12; count++) store.claim([idOf("a")]).catch(() => ended++);
      expect(await backend.lease?.acquire("key", { owner: "one" })).toBeDefined();
      expect(ended).toBe(0);
    });

    it("a backend needs only the documented rights, and closes its connections", async () => {
      await server.run(`${createTablesSql().join(";")}; CREATE USER orders IDENTIFIED BY 'sesame' REQUIRE SSL;
        ${await documentedRights()}`);
      const url = `${server.url({ name: "orders", secret: "sesame" })}?ssl-mode=REQUIRED`;
      const connections = () => server.run("SELECT id FROM information_schema.processlist WHERE user = 'orders'");
      {
        await using backend = mysqlBackend({ url }).open({ system: "shop" });
        await backend.discovery.lookup();
        await backend.lease?.acquire("key", { owner: "one" });
        const version = await backend.lease?.values?.replace("value", "long".repeat(1_000), { version: undefined });
        expect(await backend.lease?.values?.replace("value", "short", { version })).toBeDefined();
        await prepare(backend.store as Store, "a");
        expect(await connections()).toHaveLength(1);
      }
      await expect.poll(connections, { timeout: 5_000 }).toEqual([]);
    });

    it("a value is kept through a pool of the application, and is not read from a replica or in part", async () => {
      const pool = createPool({ socketPath: server.socket, user: "root", database: "shop", charset: "latin1" });
      onTestFinished(() => pool.end());
      await using lease = mysqlLease({
        service: "orders",
        pool,
        tablePrefix: "parts",
        ttlMs: 60_000,
        timeoutMs: 10_000,
      });
      const value = "a語😀".repeat(500);
      const version = await lease.values?.replace("key", value, { version: undefined });
      expect(await lease.values?.read("key")).toEqual({ value, version });
      await server.run("DELETE FROM parts_leases WHERE `key` LIKE '%/001'");
      await expect(lease.values?.read("key")).rejects.toThrow(/lacks parts/);
      await setGlobal("read_only = 1", "read_only = 0");
      await expect(lease.values?.read("missing")).rejects.toThrow(/read-only/);
    });

    it("a store does not replace a vanished table of states while alarms remain", async () => {
      const { store, tablePrefix } = open();
      await store.commit([await prepare(store, "a", { alarms: ALARM })]);
      await server.run(`DROP TABLE ${tablePrefix}_states`);
      const later = open({ url: server.url(), tablePrefix }).store;
      expect(await failureOf(later.claim([idOf("a")]))).toMatchObject({ code: "MISCONFIGURED" });
    });

    it("TLS checks the CA, and the name or IP address of the server", async () => {
      const claim = (query: string, tls?: MysqlStoreOptions["tls"]) =>
        open({ url: `${server.url()}?${query}`, tablePrefix: "tls", ...(tls && { tls }) }).store.claim([idOf("a")]);
      const ca = authority.certificate;
      await claim(`sslaccept=strict&sslcert=${authority.certificateFile}`);
      await claim(`ssl=${encodeURIComponent(JSON.stringify({ ca }))}`);
      await claim("", { ca, servername: "db.example" });
      await claim("ssl-mode=VERIFY_CA", { ca, servername: "other.example" });
      const refused = (advice: string) => ({ code: "MISCONFIGURED", message: expect.stringContaining(advice) });
      expect(await failureOf(claim("sslaccept=strict"))).toMatchObject(refused("tls.ca"));
      expect(await failureOf(claim("", { ca, servername: "other.example" }))).toMatchObject(refused("tls.servername"));
      expect(await failureOf(claim("ssl-mode=VERIFY_CA"))).toMatchObject(refused("ssl-ca"));
      expect(await failureOf(claim("ssl=Amazon RDS"))).toMatchObject(refused("tls.ca"));
      expect(await failureOf(claim("ssl-ca=/missing.pem"))).toMatchObject(refused("certificates"));
    });
  });
}

it.skipIf(!mariadb)("a URL that asks for TLS does not connect to a server without it", async () => {
  await using server = await MysqlServer.start(mariadb as NonNullable<typeof mariadb>);
  await using store = mysqlStore({ url: `${server.url()}?ssl-mode=REQUIRED` });
  const error = await failureOf(store.claim([idOf("a")]));
  expect(error).toMatchObject({ code: "MISCONFIGURED", message: expect.stringContaining("TLS was asked for") });
});
