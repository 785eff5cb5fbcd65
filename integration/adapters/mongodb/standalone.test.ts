/** Each assumption names its page in the manual of MongoDB, or its specification for drivers. */
import { setTimeout as pause } from "node:timers/promises";
import { ClusterSystem, leaseMajority, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { type Announcer, backendFromUrl, type ServiceDiscovery } from "@rollcall/core";
import type { DueAlarm, RecordWrite, Store, StoredRecord } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { mongodbAdapter, mongodbBackend, mongodbDiscovery, mongodbLease, mongodbStore } from "@rollcall/mongodb";
import { Db, MongoClient } from "mongodb";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { MongodbServer, ROOT } from "../../harness/servers/mongodb.ts";
import { expectOneActorToFail } from "../rejected-state.ts";
import { exportOf } from "../store-export.ts";
import { expectOneServiceAtATime } from "../two-services.ts";
import { mongodb } from "./programs.ts";

const MIB = 1_048_576;
const collection = "shop/cart";
const server = (mongodb && (await MongodbServer.start(mongodb, { accounts: true }))) as MongodbServer;
afterAll(() => server?.[Symbol.asyncDispose]());

const urlOf = (database: string, more = "") =>
  `mongodb://${ROOT.name}:${ROOT.secret}@${server.address}/${database}?authSource=admin${more}`;
const statesOf = (database: string) => server.client.db(database).collection<{ _id: object }>("rollcall_states");

/** Claims the keys, and returns a write for each. */
async function prepare(store: Store, changes: readonly (Partial<RecordWrite> & { key: string })[]) {
  const records = await store.claim(changes.map(({ key }) => ({ collection, key })));
  return changes.map((change, at): RecordWrite => {
    return { collection, alarms: [], shard: 0, version: (records[at] as StoredRecord).version, ...change };
  });
}

class Counter extends DistributedActor.with("add") {
  add(): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }
}

describe.skipIf(!mongodb)("mongodbBackend", () => {
  it("gives its records to one service at a time", () =>
    expectOneServiceAtATime((service) => mongodbBackend({ url: urlOf("services"), service }), "collectionPrefix"));

  it.each([
    { raw: true },
    { promoteValues: false },
    { promoteLongs: false },
    { useBigInt64: true, promoteBuffers: true },
  ])("lists nodes, gives leases and stores state through a client with %o", async (options) => {
    await using client = new MongoClient(urlOf(Object.keys(options).join("_")), options);
    await using parts = mongodbBackend({ client, timeoutMs: 20_000 }).open({ system: "shop" });
    const self = { host: "10.0.0.7", port: 7337, id: "node-1" };
    await (parts.discovery as ServiceDiscovery & Announcer).announce(self);
    expect(await parts.discovery.lookup()).toEqual([self]);
    expect((await parts.lease?.acquire("key", { owner: "one" }))?.token).toBeTypeOf("number");
    expect(await parts.lease?.acquire("key", { owner: "two" })).toBeUndefined();
    const store = parts.store as Store;
    expect(await store.commit(await prepare(store, [{ key: "a", state: "kept" }]))).toEqual(["ok"]);
    expect(await store.claim([{ collection, key: "a" }])).toMatchObject([
      { state: "kept", version: expect.any(Number) },
    ]);
  });

  it("takes timeoutMs from a URL that also asks for a large pool", async () => {
    const url = urlOf("patient", "&timeoutMs=30000&minPoolSize=20&maxPoolSize=50");
    await using parts = backendFromUrl(url, [mongodbAdapter]).open({ system: "orders" });
    expect(parts.store).toMatchObject({ timeoutMs: 40_000 });
    expect(await parts.lease?.acquire("key", { owner: "one" })).toBeDefined();
  });

  it("raises maxPoolSize=1, so that a request is served while a write waits", async () => {
    await using parts = mongodbBackend({ url: urlOf("small", "&appName=small&maxPoolSize=1"), timeoutMs: 20_000 }).open(
      {
        system: "shop",
      },
    );
    const store = parts.store as Store;
    const writes = await prepare(store, [{ key: "a", state: "" }]);
    await parts.discovery.lookup();
    const admin = server.client.db("admin");
    await admin.command({ fsync: 1, lock: true });
    const committed = store.commit(writes);
    try {
      const waiting = () => admin.command({ currentOp: 1, appName: "small", waitingForLock: true });
      await expect.poll(async () => (await waiting()).inprog).not.toEqual([]);
      expect(await parts.discovery.lookup()).toEqual([]);
    } finally {
      await admin.command({ fsyncUnlock: 1 });
    }
    expect(await committed).toEqual(["ok"]);
  });

  it("finds the records in the driver's default database with each step that its refusal names", async () => {
    // Without authSource, so that a database in the path would break the login.
    const url = `mongodb://${ROOT.name}:${ROOT.secret}@${server.address}/?appName=unnamed`;
    await using client = await MongoClient.connect(url);
    const kept = { collection, key: "kept" };
    await client
      .db()
      .collection<{ _id: object }>("rollcall_states")
      .insertOne({ _id: kept, version: 1, state: '{"values":{}}', alarms: [] } as never);
    for (const options of [{ url }, { client }]) expect(() => mongodbBackend(options)).toThrow('database: "test"');
    for (const backend of [
      mongodbBackend({ url, database: "test", timeoutMs: 20_000 }),
      mongodbBackend({ client, database: "test", timeoutMs: 20_000 }),
      backendFromUrl(`${url}&database=test&timeoutMs=20000`, [mongodbAdapter]),
    ]) {
      await using parts = backend.open({ system: "shop" });
      expect(await parts.store?.claim([kept])).toMatchObject([{ state: '{"values":{}}' }]);
    }
    await expect(exportOf(url)).rejects.toThrow();
    expect(await exportOf(`${url}&database=test`)).toContain("kept");
  });

  it("keeps an entity through a restart of its node, for a user with only readWrite", async () => {
    await server.client.db("whole").command({ createUser: "orders", pwd: "sesame", roles: ["readWrite"] });
    const backend = mongodbBackend({ url: `mongodb://orders:sesame@${server.address}/whole` });
    for (const count of [1, 2]) {
      await using parts = backend.open({ system: "orders" });
      const system = await ClusterSystem.start("orders", (settings) => {
        const { discovery, lease } = parts;
        Object.assign(settings, { discovery, lease, downing: leaseMajority(), logger: quietLogger });
        settings.node.port = 0;
        settings.leadership.minimumMembers = 1;
      });
      try {
        const counters = entities(system).host("counter", { actor: Counter, store: parts.store });
        await system.cluster.joined();
        expect(await counters.get("注文.$1").add()).toBe(count);
        expect(parts.discovery.name).toBe("mongodb(orders)");
      } finally {
        await system.shutdown();
      }
    }
  });

  it("has one client for its parts, which only its own dispose closes", async () => {
    const connections = async () => {
      const all = [{ $currentOp: { allUsers: true, idleConnections: true } }, { $match: { appName: "counted" } }];
      return (await server.client.db("admin").aggregate(all).toArray()).length;
    };
    const url = urlOf("shared", "&appName=counted&maxPoolSize=3&serverMonitoringMode=poll");
    const parts = mongodbBackend({ url, service: "billing" }).open({ system: "orders" });
    await Promise.all([parts.discovery.lookup(), parts.lease?.check?.(), parts.store?.collections?.()]);
    // One of them is the monitor.
    expect(await connections()).toBeLessThanOrEqual(4);
    expect(parts.discovery.name).toBe("mongodb(billing)");
    await parts.store?.[Symbol.asyncDispose]?.();
    expect(await parts.discovery.lookup()).toEqual([]);
    await parts[Symbol.asyncDispose]();
    await expect.poll(connections).toBe(0);
  });

  it("leaves the client of the application open, and uses the same database as with its URL", async () => {
    const url = urlOf("test");
    const client = await new MongoClient(url).connect();
    let isClosed = false;
    client.on("topologyClosed", () => (isClosed = true));
    await using own = mongodbBackend({ url }).open({ system: "orders" });
    const lent = mongodbBackend({ client }).open({ system: "orders" });
    await own.store?.claim([{ collection, key: "a" }]);
    expect(await lent.store?.collections?.()).toEqual([collection]);
    await lent[Symbol.asyncDispose]();
    expect(isClosed).toBe(false);
    await client.close();
  });
});

describe.skipIf(!mongodb)("mongodbStore", () => {
  // "MongoDB Limits and Thresholds": a document has up to 16 MiB.
  it("stores 15 MiB with 1,000 long alarms, and rejects a larger state before it changes anything", async () => {
    await using store = mongodbStore({ url: urlOf("large"), timeoutMs: 30_000 });
    const alarms = Array.from({ length: 1_000 }, (_, at) => ({ name: `${at}`.padEnd(256, "注"), at }));
    const state = "x".repeat(15 * MIB);
    const writes = await prepare(store, [
      { key: "a", state, alarms },
      { key: "b", state },
      { key: "c", state: `${state}x` },
    ]);
    const refusal = { isRejected: true, message: expect.stringContaining("maxStorageBytes") };
    await expect(store.commit(writes)).rejects.toMatchObject(refusal);
    expect(await store.commit(writes.slice(0, 2))).toEqual(["ok", "ok"]);
    const lengths = async (maxBytes?: number) =>
      (await store.claim(writes.toReversed(), { maxBytes })).map((record) => record.state?.length);
    expect(await lengths()).toEqual([undefined, state.length, state.length]);
    expect(await lengths(MIB)).toEqual([undefined, state.length]);
  });

  // "Comparison/Sort Order": strings are compared as binary, so U+FFFF precedes an emoji, unlike in JavaScript.
  it("lists each alarm once in the order of bytes, also if records have alarms on several pages", async () => {
    await using store = mongodbStore({ url: urlOf("pages") });
    const keys = ["$a", "a.b", "注文", "\uffff", "🛒"];
    const timesOf = (at: number) => [at % 2, 3, 4 + at];
    const changes = keys.map((key, at) => ({ key, alarms: timesOf(at).map((at) => ({ name: `$${at}.`, at })) }));
    await store.commit(await prepare(store, changes));
    const expected = keys.flatMap((key, at) => timesOf(at).map((at) => ({ key, at }))).sort((a, b) => a.at - b.at);
    for (const limit of [1, 2, 4]) {
      const all: DueAlarm[] = [];
      for (let length = -1; length < all.length && all.length <= expected.length;) {
        length = all.length;
        all.push(...(await store.due({ collection, shards: [0], until: 7, limit, after: all.at(-1) })));
      }
      expect(all).toEqual(expected.filter(({ at }) => at <= 7));
    }
    expect(await store.keys({ collection, from: "", limit: 9 })).toEqual(keys);
  });

  // "TTL Indexes": only documents with a date in the field expire.
  it("lets the server remove an empty record an hour after its last write, unless it is used again", async () => {
    await using store = mongodbStore({ url: urlOf("empty") });
    const changes = ["ends", "claimed", "written"].map((key) => ({ key, state: null, isLast: true }));
    const writes = await prepare(store, [...changes, { key: "kept", state: "", isLast: true }]);
    await store.commit(writes);
    await store.claim([{ collection, key: "claimed" }]);
    const written = writes[2] as RecordWrite;
    await store.commit([{ ...written, version: written.version + 1, state: "again", isLast: false }]);
    const marked = await statesOf("empty")
      .find({ emptySince: { $exists: true } })
      .toArray();
    expect(marked).toMatchObject([{ _id: { key: "ends" }, emptySince: expect.any(Date) }]);
    await statesOf("empty").deleteMany({ emptySince: { $exists: true } });
    const [again] = await prepare(store, [{ key: "ends" }]);
    expect(again?.version).toBeGreaterThan((writes[0] as RecordWrite).version + 1);
  });

  // Each size of a claim has its own commands.
  it.each([1, 5, 20])("lets the server remove %i missing keys whose node has crashed after the load", async (count) => {
    await server.client.db("admin").command({ setParameter: 1, ttlMonitorSleepSecs: 1 });
    const database = `missing${count}`;
    const ids = Array.from({ length: count + 1 }, (_, at) => ({ collection, key: `k${at}` }));
    const lock = { collection: "shop/$/slots", key: "cart/0" };
    {
      await using store = mongodbStore({ url: urlOf(database) });
      await store.claim([lock]);
      const [first] = (await store.claim(ids, { guardOf: () => lock })) as [StoredRecord];
      await store.commit([{ ...first, collection, key: "k0", state: "written", alarms: [], shard: 0 }]);
    }
    const states = statesOf(database);
    const keys = () => states.distinct("_id.key", { "_id.collection": collection });
    expect(await keys()).toHaveLength(count + 1);
    const anHourEarlier = [{ $set: { emptySince: { $subtract: ["$emptySince", 3_600_000] } } }];
    await states.updateMany({ emptySince: { $exists: true } }, anHourEarlier);
    await expect.poll(keys, { timeout: 10_000 }).toEqual(["k0"]);
  });

  it("throws instead of reporting an applied write as fenced, if the next owner has written meanwhile", async () => {
    await using store = mongodbStore({ url: urlOf("overtaken", "&appName=overtaken"), timeoutMs: 30_000 });
    await using next = mongodbStore({ url: urlOf("overtaken") });
    const writes = await prepare(store, [{ key: "applied", state: "old" }, { key: "fenced" }]);
    await prepare(next, [{ key: "fenced" }]);
    const data = { failCommands: ["aggregate"], appName: "overtaken", blockConnection: true, blockTimeMS: 3_000 };
    await server.admin({ configureFailPoint: "failCommand", mode: { times: 1 }, data });
    const outcome = store.commit(writes).catch(({ message }) => message);
    await expect.poll(() => next.peek?.(writes)).toEqual(["old", null]);
    await next.commit(await prepare(next, [{ key: "applied", state: "new" }]));
    // A busy machine can delay the next owner until the outcome is known.
    expect(String(await outcome)).toMatch(/overtaken before|^ok,fenced$/);
  });

  // "hello" has setName, and "db.runCommand()" has operationTime, on a replica set and not on a standalone server.
  it.each(["joined", "left"])(
    "does not confirm the first write after its server has %s a replica set",
    async (event) => {
      await using client = new MongoClient(urlOf(event));
      const [real, disguised] = [client.db(), client.db()];
      let isMember = event === "left";
      vi.spyOn(client, "db").mockReturnValue(disguised);
      const command = vi.spyOn(disguised, "command").mockImplementation(async (...request) => ({
        ...(await real.command(...request)),
        ...(isMember && { setName: "set", operationTime: 1 }),
      }));
      await using store = mongodbStore({ client, timeoutMs: 30_000 });
      const writes = await prepare(store, [{ key: "a" }, { key: "b" }]);
      isMember = !isMember;
      const error = await store.commit(writes.slice(0, 1)).catch((thrown) => thrown);
      expect(error).toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("may not be durable") });
      expect(error.isRejected).toBeUndefined();
      expect(await store.commit(writes.slice(1))).toEqual(["ok"]);
      expect(command.mock.lastCall?.[0].writeConcern).toMatchObject({ w: isMember ? "majority" : 1, j: true });
    },
  );

  // "Error Codes": 50 is MaxTimeMSExpired.
  it("does not blame the network for a time limit of the server, and has a timeout of whole milliseconds", async () => {
    await using store = mongodbStore({ url: urlOf("slow", "&appName=slow"), timeoutMs: 25_000 });
    const writes = await prepare(store, [{ key: "a" }]);
    const data = { failCommands: ["update"], appName: "slow", errorCode: 50 };
    await server.admin({ configureFailPoint: "failCommand", mode: { times: 1 }, data });
    await expect(store.commit(writes)).rejects.toMatchObject({
      code: "TIMED_OUT",
      message: expect.stringContaining("currentOp"),
    });
    expect(store).toMatchObject({ timeoutMs: 33_333 });
  });

  it("names a state that a validator rejects as the cause, without quoting it", async () => {
    await using store = mongodbStore({ url: urlOf("validated") });
    const writes = await prepare(store, [{ key: "private", state: "private" }]);
    await server.client.db("validated").command({ collMod: "rollcall_states", validator: { state: null } });
    const error = await store.commit(writes).catch((thrown) => thrown);
    expect(error).toMatchObject({ isRejected: true, message: expect.stringContaining("validator") });
    expect(error.message + JSON.stringify(error.cause)).not.toContain("private");
  });

  it("fails only the actor whose state a validator rejects", () =>
    expectOneActorToFail(mongodbBackend({ url: urlOf("shared") }), (word) =>
      server.client
        .db("shared")
        .command({ collMod: "rollcall_states", validator: { state: { $not: { $regex: word } } } }),
    ));

  it("works without its indexes, and the next store creates them", async () => {
    const warnings: string[] = [];
    const logger = { warn: (_: object, message: string) => void warnings.push(message) };
    await using store = mongodbStore({ url: urlOf("unindexed") });
    await prepare(store, [{ key: "a" }]);
    await statesOf("unindexed").dropIndexes();
    await store.commit(await prepare(store, [{ key: "b", alarms: [{ name: "expire", at: 1 }] }]));
    await using next = mongodbStore({ url: urlOf("unindexed"), timeoutMs: 30_000 });
    for (const each of [store, store, next]) {
      expect(await each.due({ collection, shards: [0], until: 1, limit: 1 }, { logger })).toEqual([
        { key: "b", at: 1 },
      ]);
    }
    expect(warnings).toEqual([expect.stringContaining("lacks an index"), expect.stringContaining("created indexes")]);
  });

  // "listCollections": info.uuid does not change while a collection exists.
  it("uses a collection that has replaced its own only once that has the indexes", async () => {
    await using store = mongodbStore({ url: urlOf("restored") });
    const writes = await prepare(store, [{ key: "a" }]);
    const indexes = await statesOf("restored").indexes();
    await statesOf("restored").drop();
    await statesOf("restored").insertOne({ _id: { collection, key: "b" } });
    await expect(store.claim(writes)).rejects.toMatchObject({ code: "MISCONFIGURED" });
    await statesOf("restored").createIndexes(indexes.slice(1));
    expect(await store.claim(writes)).toHaveLength(1);
  });

  it("loads and writes a new key in three round trips", async () => {
    await using client = new MongoClient(urlOf("trips"), { monitorCommands: true });
    await using store = mongodbStore({ client });
    let [keys, trips, inFlight] = [0, 0, 0];
    client
      .on("commandStarted", () => inFlight++ === 0 && trips++)
      .on("commandSucceeded", () => inFlight--)
      .on("commandFailed", () => inFlight--);
    const tripsOfNextKey = async () => {
      trips = 0;
      await store.commit((await prepare(store, [{ key: "identity" }, { key: `${keys++}`, state: "new" }])).slice(1));
      return trips;
    };
    // The first ones open connections.
    await expect.poll(tripsOfNextKey).toBe(3);
  });

  it("inserts many new records at once, and only one of two concurrent claims can write each", async () => {
    await using client = new MongoClient(urlOf("inserted"), { monitorCommands: true });
    await using store = mongodbStore({ client, timeoutMs: 30_000 });
    const commands = new Set<string>();
    client.on("commandStarted", ({ commandName }) => commands.add(commandName));
    const changes = Array.from({ length: 40 }, (_, at) => ({ key: `${at}`, state: "new" }));
    await prepare(store, changes.slice(0, 5));
    const [one, other] = await Promise.all([prepare(store, changes), prepare(store, changes)]);
    expect(one.filter(({ version }, at) => version === other[at]?.version)).toEqual([]);
    const results = [...(await store.commit(one)), ...(await store.commit(other))];
    expect(results.filter((result) => result === "ok")).toHaveLength(40);
    expect(commands).toContain("insert");
    expect(await statesOf("inserted").countDocuments({ version: { $type: "double" } })).toBe(40);
  });

  const lockWrites = async (store: Store, keys: readonly string[]) => {
    const ids = keys.map((key) => ({ collection: "shop/$/slots", key }));
    const records = await store.claim(ids);
    return ids.map((id, at) => ({ ...id, version: records[at]?.version ?? 0, state: "held", alarms: [], shard: 0 }));
  };
  const LOCKS = Array.from({ length: 40 }, (_, at) => `cart/${at + 10}`);

  it("claims and writes many locks with a few updates, and fences only the lock that was claimed again", async () => {
    await using client = new MongoClient(urlOf("locks"), { monitorCommands: true });
    await using store = mongodbStore({ client, timeoutMs: 30_000 });
    const first = await lockWrites(store, LOCKS);
    let updates = 0;
    client.on("commandStarted", ({ command }) => {
      updates += command.updates?.length ?? 0;
    });
    const writes = await lockWrites(store, LOCKS);
    await lockWrites(store, LOCKS.slice(7, 8));
    const results = await store.commit(writes);
    expect(updates).toBeLessThanOrEqual(8);
    expect(results).toEqual(LOCKS.map((_, at) => (at === 7 ? "fenced" : "ok")));
    expect(await store.peek?.(writes)).toEqual(LOCKS.map((_, at) => (at === 7 ? null : "held")));
    expect(await store.commit(first)).not.toContain("ok");
  });

  it.each([
    [0, true],
    [20, undefined],
  ])("an update of many locks that a validator stops after %i has isRejected: %s", async (done, isRejected) => {
    await using store = mongodbStore({ url: urlOf(`stopped${done}`) });
    const writes = await lockWrites(store, LOCKS);
    const validator = { $or: [{ state: null }, { "_id.key": { $ne: LOCKS[done] } }] };
    await server.client.db(`stopped${done}`).command({ collMod: "rollcall_states", validator });
    const error = await store.commit(writes).catch((thrown) => thrown);
    expect((await store.peek?.(writes))?.filter(Boolean)).toHaveLength(done);
    expect([error.message, error.isRejected]).toEqual([expect.stringContaining("validator"), isRejected]);
  });

  it("shares one login among its requests, pauses longer after each refusal, and then uses a new password", async () => {
    const times: number[] = [];
    const password = () => (times.push(performance.now()) > 4 ? ROOT.secret : "wrong");
    await using store = mongodbStore({ url: urlOf("rotated"), password });
    const refused = (key: string) =>
      expect(prepare(store, [{ key }])).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    for (const _ of [1, 2, 3, 4]) await Promise.all([..."abcdef"].map(refused));
    await prepare(store, [{ key: "a" }]);
    expect(Number(times[4]) - Number(times[3])).toBeGreaterThan(390);
  });

  it("pauses after a login that is refused with an unknown error", async () => {
    const times: number[] = [];
    const password = () => {
      times.push(performance.now());
      return ROOT.secret;
    };
    const data = { failCommands: ["saslContinue"], appName: "paused", errorCode: 8 };
    await server.admin({ configureFailPoint: "failCommand", mode: { times: 5 }, data });
    await using store = mongodbStore({ url: urlOf("paused", "&appName=paused"), password, timeoutMs: 20_000 });
    for (const _ of [1, 2, 3, 4, 5]) await expect(prepare(store, [{ key: "a" }])).rejects.toThrow("failCommand");
    await prepare(store, [{ key: "a" }]);
    expect(Number(times[5]) - Number(times[4])).toBeGreaterThan(790);
  });

  it("gives no advice for an unknown error of the server", async () => {
    const data = { failCommands: ["listCollections"], appName: "unknown", errorCode: 14 };
    await server.admin({ configureFailPoint: "failCommand", mode: { times: 1 }, data });
    await using store = mongodbStore({ url: urlOf("unknown", "&appName=unknown") });
    await expect(prepare(store, [{ key: "a" }])).rejects.toThrow(/failpoint\.$/);
  });

  // Atlas, "FAQ: Storage".
  it("counts the space quota of Atlas as a full disk, unless a write of the commit was applied", async () => {
    await using store = mongodbStore({ url: urlOf("quota") });
    const writes = await prepare(store, [{ key: "a" }, { key: "b" }]);
    const refusal = { code: 8000, errmsg: "you are over your space quota, using 513 MB of 512 MB" };
    const command = vi.spyOn(Db.prototype, "command");
    onTestFinished(() => command.mockRestore());
    const isReadOnly = () => store.commit(writes).catch((error) => error.isReadOnly);
    command.mockRejectedValueOnce(Object.assign(new Error(refusal.errmsg), refusal));
    for (const n of [0, 1]) command.mockResolvedValueOnce({ n, writeErrors: [refusal] });
    expect([await isReadOnly(), await isReadOnly(), await isReadOnly()]).toEqual([true, true, undefined]);
  });

  it("logs in again after its user was dropped and created again", async () => {
    const user = { createUser: "again", pwd: "secret", roles: ["root"] };
    await server.admin(user);
    const url = `mongodb://again:secret@${server.address}/again?authSource=admin`;
    await using store = mongodbStore({ url, timeoutMs: 20_000 });
    await prepare(store, [{ key: "a" }]);
    await server.admin({ dropUser: "again" });
    await expect(prepare(store, [{ key: "a" }])).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    await server.admin(user);
    expect(await prepare(store, [{ key: "a" }])).toHaveLength(1);
  });

  it("fails in each method after its collection was dropped, and does not create it again", async () => {
    await using store = mongodbStore({ url: urlOf("dropped") });
    const writes = await prepare(store, [{ key: "a" }]);
    await statesOf("dropped").drop();
    const query = { collection, from: "", limit: 1, shards: [0], until: 1 };
    const requests = [
      store.claim(writes),
      store.commit(writes),
      store.read?.(writes),
      store.keys(query),
      store.due(query),
    ];
    const codes = await Promise.all(requests.map((request) => request?.catch(({ code }) => code)));
    expect(codes).toEqual(requests.map(() => "MISCONFIGURED"));
    expect(await server.client.db("dropped").collections()).toEqual([]);
  });
});

describe.skipIf(!mongodb)("the parts", () => {
  // "Collation": `_id` has the default collation of its collection, which cannot be changed.
  it("refuse a collection with a default collation", async () => {
    const collation = { locale: "en", strength: 1 };
    for (const name of ["states", "leases"]) {
      await server.client.db("collated").createCollection(`rollcall_${name}`, { collation });
    }
    await using parts = mongodbBackend({ url: urlOf("collated") }).open({ system: "orders" });
    const refusal = { code: "MISCONFIGURED", message: expect.stringContaining("default collation") };
    await expect(parts.store?.claim([{ collection, key: "a" }])).rejects.toMatchObject(refusal);
    await expect(parts.lease?.acquire("a", { owner: "a" })).rejects.toMatchObject(refusal);
  });

  // "TTL Indexes": the task that deletes runs every 60 s.
  it("do not list an expired instance that the server has not removed", async () => {
    await using discovery = mongodbDiscovery({ service: "$orders", url: urlOf("expired") });
    const self = { host: "10.0.0.1", port: 7337, id: "$id", metadata: { "a.b": "$c", $d: "注文" } };
    await using _announcement = await discovery.announce(self);
    expect(await discovery.lookup()).toEqual([self]);
    const expired = { _id: { service: "$orders", host: "10.0.0.2", port: 1 }, expiresAt: new Date(Date.now() - 1) };
    await server.client.db("expired").collection<typeof expired>("rollcall_instances").insertOne(expired);
    expect(await discovery.lookup()).toEqual([self]);
  });

  it("close their client after the usual time if nothing is left to renew, however long ttlMs is", async () => {
    const options = (name: string) => ({ service: name, url: urlOf("idle", `&appName=idle-${name}`), ttlMs: 120_000 });
    const [self, owner] = [{ host: "10.0.0.7", port: 7337 }, { owner: "one" }];
    await using holding = mongodbLease(options("holding"));
    await using released = mongodbLease(options("released"));
    await using refused = mongodbLease({ ...options("refused"), service: "holding" });
    await using announced = mongodbDiscovery(options("announced"));
    await using withdrawn = mongodbDiscovery(options("withdrawn"));
    await using usual = mongodbStore({ url: options("usual").url, timeoutMs: 20_000 });
    await holding.acquire("kept", owner);
    for (const lease of [holding, released]) await (await lease.acquire("given", owner))?.release();
    expect(await refused.acquire("kept", { owner: "two" })).toBeUndefined();
    await announced.announce(self);
    await (await withdrawn.announce(self))[Symbol.asyncDispose]();
    await usual.claim([{ collection, key: "a" }]);

    const connected = async () => {
      const all = [{ $currentOp: { allUsers: true, idleConnections: true } }, { $match: { appName: /^idle-/ } }];
      const sessions = await server.client.db("admin").aggregate(all).toArray();
      return [...new Set(sessions.map(({ appName }) => appName))].sort();
    };
    await expect.poll(connected, { timeout: 60_000 }).not.toContain("idle-usual");
    expect(await connected()).toEqual(["idle-announced", "idle-holding"]);
  });

  it("take a key and an owner that begin with $ literally", async () => {
    await using lease = mongodbLease({ service: "$orders", url: urlOf("dollars") });
    await using _held = await lease.acquire("$key", { owner: "$owner" });
    expect(await lease.acquire("$key", { owner: "$other" })).toBeUndefined();
  });

  it("name a refused connection also if the time is over before the driver gives up", async () => {
    const password = () => pause(1_000, "sesame");
    await using store = mongodbStore({ url: `mongodb://a@127.0.0.1:${await freePort()}/shop`, password });
    const refusal = { code: "UNAVAILABLE", message: expect.stringContaining("ECONNREFUSED") };
    await expect(store.claim([{ collection, key: "a" }])).rejects.toMatchObject(refusal);
  });

  it.for([
    ["a wrong password", () => urlOf("shop").replace(ROOT.secret, "sesame"), "UNAUTHENTICATED"],
    ["an unknown parameter", () => `mongodb://a:sesame@${server.address}/shop?nonsense=1`, "MISCONFIGURED"],
    ["a password that is not encoded", () => `mongodb://a:sesame%@${server.address}/shop`, "MISCONFIGURED"],
    ["a closed port", async () => `mongodb://a:sesame@127.0.0.1:${await freePort()}/shop`, "UNAVAILABLE"],
  ] as const)("name the server and not the password for %s", async ([, url, code]) => {
    await using store = mongodbStore({ url: await url() });
    const error = await store.claim([{ collection, key: "a" }]).catch((thrown) => thrown);
    expect(error).toMatchObject({ code, message: expect.stringContaining("127.0.0.1:") });
    expect(error.stack + error.cause.stack).not.toContain("sesame");
  });
});
