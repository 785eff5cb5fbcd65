/** The fence of a commit in races with other sessions, and what a commit costs in round trips. */
import { randomUUID } from "node:crypto";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { ClaimRequest, RecordId, RecordWrite } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { createTablesSql, mysqlStore } from "@rollcall/mysql";
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { MysqlServer } from "../../harness/servers/mysql.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { until } from "../../harness/until.ts";
import { mariadb, mysql } from "./programs.ts";
import { wiretap } from "./wiretap.ts";

const PACKET_BYTES = 2 ** 20;
/** Quotes and a backslash, which the SQL mode of the server would read in its own way if they were escaped. */
const STATE = "new'\\\"";
const ALARM = [{ name: "ring", at: 1 }];
const GUARD = { collection: "shop/$/slots", key: "cart/0" };
const AS_NEW_KEY: ClaimRequest = { guardOf: () => GUARD };

const cart = (key: string) => ({ collection: "shop/cart", key });
const user = (key: string) => ({ collection: "shop/user", key });
const where = ({ collection, key }: RecordId) => `WHERE collection = '${collection}' AND \`key\` = '${key}'`;
const uuids = (length: number) => Array.from({ length }, () => randomUUID());

class Counter extends DistributedActor.with("add", "read") {
  read(): number {
    return this.context.storage.get<number>("count") ?? 0;
  }

  add(): void {
    this.context.storage.set("count", this.read() + 1);
  }
}

for (const program of [mariadb, mysql]) {
  if (!program) {
    it.skip("the commits on a server that is not available");
    continue;
  }
  const server = await MysqlServer.start(program, {
    max_allowed_packet: PACKET_BYTES,
    sql_mode: "NO_BACKSLASH_ESCAPES",
  });
  afterAll(() => server[Symbol.asyncDispose]());
  let places = 0;

  /** A store with tables of its own behind a wiretap, and another session that can keep a transaction open. */
  const open = async () => {
    const tablePrefix = `t${++places}`;
    await server.run(createTablesSql({ tablePrefix }).join(";"));
    const tap = await wiretap(server.port);
    // The tests decide when a lock ends, however busy the machine is.
    tap.replacement = ["SESSION innodb_lock_wait_timeout = 2", "innodb_lock_wait_timeout = 600".padEnd(36)];
    const url = `${server.url(undefined, tap.port)}?ssl=false&allowPublicKeyRetrieval=true`;
    const store = mysqlStore({ url, tablePrefix, timeoutMs: IN_TIME_MS });
    onTestFinished(async () => await store[Symbol.asyncDispose]());
    const root = { socketPath: server.socket, user: "root", database: "shop", multipleStatements: true };
    const other = await createConnection(root);
    onTestFinished(() => other.end());
    await store.claim([GUARD]);

    const prepare = async (ids: readonly RecordId[], content: Partial<RecordWrite> = {}, request?: ClaimRequest) => {
      const records = await store.claim(ids, request);
      return ids.map((id, at): RecordWrite => {
        const { guard, version = 0 } = records[at] ?? {};
        return { ...id, guard, version, state: STATE, alarms: [], shard: 0, ...content };
      });
    };
    return { other, prepare, states: `${tablePrefix}_states`, store, tap };
  };
  type World = Awaited<ReturnType<typeof open>>;

  const waitsForRow = async () =>
    Number((await server.run("SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'"))[0]?.Value) > 0;

  /** The other session begins its change before the commit, and ends it once the commit waits for it or has ended. */
  const commitDuring = async ({ other, store }: World, change: string, writes: readonly RecordWrite[]) => {
    await other.query(`BEGIN; ${change}`);
    let hasEnded = false;
    const results = store.commit(writes).finally(() => {
      hasEnded = true;
    });
    await until(async () => hasEnded || (await waitsForRow()), "the commit ends or waits for a row");
    await other.query("COMMIT");
    return await results;
  };

  const contents: [string, Partial<RecordWrite>][] = [
    ["states", {}],
    ["states and alarms", { alarms: ALARM }],
  ];

  describe.each(contents)(`on ${program.kind}, a commit of %s`, (_, content) => {
    const written = { state: STATE, alarms: content.alarms ?? [] };
    const empty = { state: null, alarms: [] };

    it("fences only the write whose record is claimed meanwhile", async () => {
      const world = await open();
      const writes = await world.prepare([cart("a"), user("a")], content);
      const claim = `UPDATE ${world.states} SET version = version + 1 ${where(user("a"))}`;
      expect(await commitDuring(world, claim, writes)).toEqual(["ok", "fenced"]);
      expect(await world.store.read?.(writes)).toMatchObject([written, empty]);
    });

    it("fences only the write whose record is removed meanwhile, and does not create that record", async () => {
      const world = await open();
      const writes = await world.prepare([cart("a"), user("a")], content);
      const removal = `DELETE FROM ${world.states} ${where(user("a"))}`;
      expect(await commitDuring(world, removal, writes)).toEqual(["ok", "fenced"]);
      expect(await world.store.read?.(writes)).toMatchObject([written, null]);
    });

    it("fences only the first write whose guard is claimed meanwhile", async () => {
      const world = await open();
      const { prepare, states, store } = world;
      const writes = [...(await prepare([cart("a")], content)), ...(await prepare([cart("b")], content, AS_NEW_KEY))];
      const claim = `UPDATE ${states} SET version = version + 1 ${where(GUARD)}`;
      expect(await commitDuring(world, claim, writes)).toEqual(["ok", "fenced"]);
      expect(await store.read?.(writes)).toMatchObject([written, null]);
    });

    it("fences only the first write that expects an earlier version of a shared guard", async () => {
      const { prepare, store } = await open();
      const early = await prepare([cart("a")], content, AS_NEW_KEY);
      await store.claim([GUARD]);
      const writes = [...early, ...(await prepare([cart("b")], content, AS_NEW_KEY))];
      expect(await store.commit(writes)).toEqual(["fenced", "ok"]);
      expect(await store.read?.(writes)).toMatchObject([null, written]);
    });

    it.each([0, 1])("fences a first write whose record is created meanwhile, %i versions above it", async (step) => {
      const world = await open();
      const writes = await world.prepare([cart("a")], content, AS_NEW_KEY);
      const version = Number(writes[0]?.version) + step;
      const creation = `INSERT INTO ${world.states} VALUES ('shop/cart', 'a', ${version}, NULL)`;
      expect(await commitDuring(world, creation, writes)).toEqual(["fenced"]);
      expect(await world.store.read?.(writes)).toEqual([{ ...empty, version }]);
    });

    it("has locked its guard and its last record before it writes its first row", async () => {
      const { other, prepare, states, store } = await open();
      const writes = [...(await prepare([cart("a")], content, AS_NEW_KEY)), ...(await prepare([user("z")], content))];
      await other.query(`DO GET_LOCK('${states}', 0);
        CREATE TRIGGER ${states} BEFORE INSERT ON ${states} FOR EACH ROW DO GET_LOCK('${states}', 600)`);
      const results = store.commit(writes);
      const paused = () => server.run("SELECT id FROM information_schema.processlist WHERE state = 'User lock'");
      await expect.poll(paused).toHaveLength(1);
      const free: RowDataPacket[] = [];
      for (const id of [GUARD, user("z")]) {
        const select = `SELECT collection FROM ${states} ${where(id)} FOR UPDATE SKIP LOCKED`;
        free.push(...(await other.query<RowDataPacket[]>(select))[0]);
      }
      await other.query(`DO RELEASE_LOCK('${states}')`);
      expect(await results).toEqual(["ok", "ok"]);
      expect(free).toEqual([]);
    });

    it("sets, clears and keeps states, raises each version by one, and is fenced when it is repeated", async () => {
      const { prepare, store } = await open();
      await store.commit(await prepare([cart("set"), cart("cleared"), user("kept")], { state: "old" }));
      const writes = [
        ...(await prepare([cart("new"), user("new")], content, AS_NEW_KEY)),
        ...(await prepare([cart("set")], content)),
        ...(await prepare([cart("cleared")], { ...content, state: null })),
        ...(await prepare([user("kept")], { ...content, state: undefined })),
      ];
      const records = [STATE, STATE, STATE, null, "old"].map((state, at) => {
        return { ...written, state, version: Number(writes[at]?.version) + 1 };
      });
      for (const result of ["ok", "fenced"]) {
        expect(await store.commit(writes)).toEqual(writes.map(() => result));
        expect(await store.read?.(writes)).toEqual(records);
      }
    });

    it("writes the largest state under the longest key, to a new record and to one that exists", async () => {
      const { prepare, store } = await open();
      const longest = { collection: "c".repeat(400), key: "k".repeat(1_600) };
      for (const letter of "ab") {
        const state = letter.repeat(PACKET_BYTES - 4_096);
        expect(await store.commit(await prepare([longest], { ...content, state }, AS_NEW_KEY))).toEqual(["ok"]);
        expect((await store.peek?.([longest]))?.[0] === state).toBe(true);
      }
    });

    // "Range Optimization": above range_optimizer_max_mem_size, the server scans.
    it.each([129, 999])("to %i records does not wait for a locked row between its own", async (records) => {
      const { other, prepare, states, store, tap } = await open();
      const keys = Array.from({ length: (records - 1) / 2 }, (_, at) => `${at}`.padEnd(200));
      await store.claim([cart("5a")]);
      const writes = [
        ...(await prepare([...keys.map(cart), ...keys.map(user)], content)),
        ...(await prepare([cart("new")], content, AS_NEW_KEY)),
      ];
      await other.query(`BEGIN; SELECT 1 FROM ${states} ${where(cart("5a"))} FOR UPDATE`);
      tap.sent.length = 0;
      expect(await store.commit(writes)).not.toContain("fenced");
      // The larger commit locks its records with statements of their own.
      expect(tap.sent.join().includes("SELECT collection")).toBe(records > 129);
    });
  });

  describe(`on ${program.kind}`, () => {
    type Make = (prepare: World["prepare"], key: string) => Promise<RecordWrite[]>;
    const document = { state: "d".repeat(200) };
    const ofTwoTypes = (length: number) => uuids(length / 2).flatMap((key) => [cart(key), user(key)]);
    const costs: [what: string, trips: number, make: Make][] = [
      ["a new key", 1, (prepare, key) => prepare([cart(key)], {}, AS_NEW_KEY)],
      ["two types", 1, (prepare, key) => prepare([cart(key), user(key)])],
      ["an alarm", 4, (prepare, key) => prepare([cart(key)], { alarms: ALARM })],
      ["a new key with an alarm", 4, (prepare, key) => prepare([cart(key)], { alarms: ALARM }, AS_NEW_KEY)],
      ["500 UUID keys of one type", 1, (prepare) => prepare(uuids(500).map(cart), document)],
      ["128 UUID keys of two types", 1, (prepare) => prepare(ofTwoTypes(128), document)],
      ["500 UUID keys of two types", 4, (prepare) => prepare(ofTwoTypes(500), document)],
      ["500 new UUID keys", 1, (prepare) => prepare(uuids(500).map(cart), document, AS_NEW_KEY)],
    ];

    it.each(costs)("the round trips of a commit of %s are %i", async (_, trips, make) => {
      const { prepare, store, tap } = await open();
      // The first commit prepares the statements.
      await store.commit(await make(prepare, "first"));
      const writes = await make(prepare, "second");
      const before = tap.roundTrips;
      expect(await store.commit(writes)).not.toContain("fenced");
      expect(tap.roundTrips - before).toBe(trips);
    });

    it("states of existing records of one type are written with an UPDATE, which costs the server least", async () => {
      const { prepare, store, tap } = await open();
      const writes = await prepare(uuids(64).map(cart));
      tap.sent.length = 0;
      await store.commit(writes);
      expect(tap.sent.join().match(/\b(UPDATE|INSERT|SELECT)\b/g)).toEqual(["UPDATE"]);
    });

    it("due alarms are listed in one round trip, in the order of their times and of the bytes of their keys", async () => {
      const { prepare, store, tap } = await open();
      await store.commit(await prepare(["😀", "\uFFFD", "a"].map(cart), { alarms: [{ name: "ring", at: 10 }] }));
      await store.commit(await prepare([cart("z")], { alarms: [{ name: "ring", at: 9 }] }));
      const query = { collection: "shop/cart", shards: [0], until: 10, limit: 10 };
      await store.due(query);
      const before = tap.roundTrips;
      expect((await store.due(query)).map(({ key }) => key)).toEqual(["z", "a", "\uFFFD", "😀"]);
      expect(tap.roundTrips - before).toBe(1);
    });

    /** @returns a function that waits until the server has ended one of the store's present sessions */
    const untilSessionEnds = async () => {
      const sql = "SELECT id AS session FROM information_schema.processlist WHERE user = 'admin'";
      const sessions = async () => (await server.run(sql)).map(({ session }) => session);
      const before = await sessions();
      const hasEnded = async () => {
        const now = await sessions();
        return before.some((session) => !now.includes(session));
      };
      return () => until(hasEnded, "the server ends the session");
    };

    it("a connection that is reset at the first write of a key causes no warning", async () => {
      const { store, tap } = await open();
      const warnings: string[] = [];
      await using system = await ClusterSystem.start("shop", (settings) => {
        settings.node.host = "127.0.0.1";
        settings.node.port = 0;
        settings.leadership.minimumMembers = 1;
        settings.actors.callTimeoutMs = IN_TIME_MS;
        settings.logger = { ...quietLogger, warn: (_: object, message: string) => void warnings.push(message) };
      });
      const counter = entities(system).host("counter", { actor: Counter, store }).get("a");
      await system.cluster.joined();
      await counter.read();
      warnings.length = 0;
      const before = tap.connections;
      tap.before = async (chunk, client) => {
        if (!chunk.includes('"count":1')) return;
        tap.before = await untilSessionEnds();
        client.resetAndDestroy();
        throw new Error("The write is lost");
      };
      await counter.add();
      expect(tap.connections).toBeGreaterThan(before);
      expect(await store.peek?.([{ collection: "shop/counter", key: "a" }])).toEqual([
        expect.stringContaining('"count":1'),
      ]);
      expect(warnings).toEqual([]);
    });

    it("an applied first write is not reported as fenced after a reset, although an empty one succeeds again", async () => {
      const { prepare, store, tap } = await open();
      const writes = [
        ...(await prepare([cart("a")], {}, AS_NEW_KEY)),
        ...(await prepare([cart("empty")], { state: null, isLast: true }, AS_NEW_KEY)),
      ];
      tap.before = async (chunk, client) => {
        if (!chunk.includes("autocommit = 1")) return;
        // The server still gets this commit, but its response is lost.
        tap.before = await untilSessionEnds();
        client.resetAndDestroy();
      };
      await expect(store.commit(writes)).rejects.toMatchObject({ code: "UNAVAILABLE" });
      expect(await store.peek?.(writes)).toEqual([STATE, null]);
    });

    it("an applied write is not reported as fenced after a reset, if the first attempt has skipped a locked guard", async () => {
      const { prepare, states, store, tap } = await open();
      const writes = [...(await prepare([cart("a")])), ...(await prepare([cart("new")], {}, AS_NEW_KEY))];
      const claim = await createConnection({ socketPath: server.socket, user: "root", database: "shop" });
      onTestFinished(() => claim.end());
      await claim.query("BEGIN");
      await claim.query(`SELECT version FROM ${states} ${where(GUARD)} FOR UPDATE`);
      tap.before = async (chunk, client) => {
        if (!chunk.includes("autocommit = 1")) return;
        await claim.query("ROLLBACK");
        tap.before = await untilSessionEnds();
        client.resetAndDestroy();
      };
      await expect(store.commit(writes)).rejects.toMatchObject({ code: "UNAVAILABLE" });
      expect(await store.peek?.(writes)).toEqual([STATE, STATE]);
    });

    it("a first write is not confirmed after a reset while its first attempt can still arrive", async () => {
      const { prepare, states, store, tap } = await open();
      const writes = await prepare([cart("a")], { state: "delayed" }, AS_NEW_KEY);
      const delivery = Promise.withResolvers<void>();
      tap.before = async (chunk, client) => {
        if (!chunk.includes("delayed")) return;
        tap.before = async () => {};
        client.resetAndDestroy();
        await delivery.promise;
      };
      await expect(store.commit(writes)).rejects.toMatchObject({ code: "UNAVAILABLE" });
      // The error tells a node to change the guard before it removes the record. Without that, the record returns.
      await server.run(`DELETE FROM ${states} ${where(cart("a"))}`);
      delivery.resolve();
      await expect.poll(() => store.peek?.(writes)).toEqual(["delayed"]);
    });
  });
}
