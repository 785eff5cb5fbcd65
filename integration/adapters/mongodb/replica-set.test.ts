/** Each assumption names its page in the manual of MongoDB, or its specification for drivers. */
import type { RecordWrite, Store, StoredRecord } from "@rollcall/core/store";
import { mongodbBackend, mongodbLease, mongodbStore } from "@rollcall/mongodb";
import { MongoClient } from "mongodb";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { ReplicaSet } from "../../harness/servers/mongodb.ts";
import { survivesForgottenConnections } from "../forgotten-connections.ts";
import { exportOf } from "../store-export.ts";
import { mongodb } from "./programs.ts";
import { WEAK } from "./stores.ts";

const ID = { collection: "shop/cart", key: "alice" };
const config = { writeConcernMajorityJournalDefault: false };
const set = (mongodb && (await ReplicaSet.start(mongodb, undefined, config))) as ReplicaSet;
afterAll(() => set?.[Symbol.asyncDispose]());

const logger = { warn() {} };

async function prepare(store: Store, state: string): Promise<RecordWrite> {
  const [record] = await store.claim([ID], { logger });
  return { ...ID, version: (record as StoredRecord).version, state, alarms: [], shard: 0 };
}

describe.skipIf(!mongodb)("on a replica set, with weak concerns in the URL", () => {
  // 'Read Concern "linearizable"': with this setting, majority writes can be rolled back after crashes.
  it("the store warns once of writeConcernMajorityJournalDefault: false", async () => {
    await using store = mongodbStore({ url: set.url("warned"), timeoutMs: 30_000 });
    const warnings: string[] = [];
    const warn = (_: object, message: string) => void warnings.push(message);
    for (const _ of [1, 2]) await store.claim([ID], { logger: { warn } });
    expect(warnings).toEqual([
      expect.stringContaining("created warned.rollcall_states"),
      expect.stringContaining("writeConcernMajorityJournalDefault"),
    ]);
  });

  // "Write Concern": less than a majority can be rolled back. 'Read Concern "linearizable"': the read waits for a majority.
  it("a primary without a majority confirms no commit, claim, read, lease or value", async () => {
    await using parts = mongodbBackend({ url: set.url("alone", `&${WEAK}`) }).open({ system: "orders" });
    const store = parts.store as Store;
    const write = await prepare(store, "unconfirmed");
    await parts.lease?.check?.();
    await set.withoutReplication(async () => {
      const other = { ...ID, key: "bob" };
      const requests = [
        store.commit([write]),
        store.claim([other]),
        store.read?.([ID, other]),
        parts.lease?.acquire("key", { owner: "one" }),
        parts.lease?.values?.replace("written", "unconfirmed", { version: undefined }),
        parts.lease?.values?.read("read"),
      ];
      const codes = await Promise.all(requests.map((request) => request?.catch(({ code }) => code)));
      expect(codes).toEqual(requests.map(() => "TIMED_OUT"));
      expect(await parts.discovery.lookup()).toEqual([]);
    });
  });

  // "Transactions": a transaction belongs to a session, and the driver uses one only for the commands that name it.
  it("a store neither joins nor ends a transaction that the application has open on its client", async () => {
    await using client = new MongoClient(set.url("lent", "&maxPoolSize=1"));
    await using store = mongodbStore({ client, timeoutMs: 30_000 });
    const debits = await client.db().createCollection("debits");
    await using session = client.startSession();
    session.startTransaction();
    await debits.insertOne({ amount: 1 }, { session });
    expect(await store.commit([await prepare(store, "kept")])).toEqual(["ok"]);
    await session.abortTransaction();
    expect(await debits.countDocuments()).toBe(0);
    expect(await store.read?.([ID])).toMatchObject([{ state: "kept" }]);
  });

  it("connections stay few while replication stalls, and some are left to discovery", async () => {
    await using parts = mongodbBackend({ url: set.url("stalled", "&appName=stalled") }).open({ system: "orders" });
    const store = parts.store as Store;
    await prepare(store, "");
    const admin = (await set.primary()).client.db("admin");
    const all = [{ $currentOp: { allUsers: true, idleConnections: true } }, { $match: { appName: "stalled" } }];
    await set.withoutReplication(async () => {
      let ended = 0;
      const claims = Array.from({ length: 30 }, (_, at) => store.claim([{ ...ID, key: `${at}` }]).catch(() => ended++));
      await expect
        .poll(() => admin.aggregate([...all, { $match: { "command.findAndModify": "rollcall_states" } }]).toArray())
        .not.toEqual([]);
      expect([await parts.discovery.lookup(), ended]).toEqual([[], 0]);
      await Promise.all(claims);
      await parts.discovery.lookup();
      // Two of them monitor the server.
      expect((await admin.aggregate(all).toArray()).length).toBeLessThanOrEqual(10);
    });
  });

  // The specification "Run Command": a driver sends the command as it is, and does not repeat it after such an error.
  it("a commit that was applied and then failed is neither repeated nor reported as fenced", async () => {
    await using store = mongodbStore({ url: set.url("retried", `&appName=retried&${WEAK}`), timeoutMs: 30_000 });
    const write = await prepare(store, "once");
    const writeConcernError = { code: 189, errmsg: "Primary stepped down while waiting for replication" };
    const data = {
      failCommands: ["update"],
      appName: "retried",
      writeConcernError,
      errorLabels: ["RetryableWriteError"],
    };
    await (await set.primary()).admin({ configureFailPoint: "failCommand", mode: { times: 1 }, data });
    await expect(store.commit([write])).rejects.toMatchObject({ code: "UNAVAILABLE" });
    expect(await store.read?.([ID])).toEqual([{ version: write.version + 1, state: "once", alarms: [] }]);
  });

  // "setUserWriteBlockMode": it blocks the writes to the whole replica set.
  it("a commit says that it has changed nothing while writes are blocked", async () => {
    await using store = mongodbStore({ url: set.url("blocked"), timeoutMs: 30_000 });
    const write = await prepare(store, "refused");
    const primary = await set.primary();
    await primary.admin({ setUserWriteBlockMode: 1, global: true });
    onTestFinished(async () => void (await primary.admin({ setUserWriteBlockMode: 1, global: false })));
    await expect(store.commit([write])).rejects.toMatchObject({ isReadOnly: true });
    await expect(store.claim([ID])).rejects.toMatchObject({ isReadOnly: true });
    expect(await store.read?.([ID], { acceptsReplica: true })).toMatchObject([{ version: write.version }]);
  });

  // 'Read Concern "linearizable"': only a primary has this level.
  it("only an export reads from a secondary", async () => {
    await using store = mongodbStore({ url: set.url("exported"), timeoutMs: 30_000 });
    await store.commit([{ ...(await prepare(store, "")), state: null, alarms: [{ name: "expire", at: 1 }] }]);
    const primary = await set.primary();
    const database = primary.client.db("exported");
    await database.command({ insert: "replicated", documents: [{}], writeConcern: { w: 3 } });
    const direct = `mongodb://${set.members.find((member) => member !== primary)?.address}/exported?directConnection=true`;
    await database.command({ profile: 2 });
    for (const url of [direct, set.url("exported", "&readPreference=secondary")]) {
      expect(await exportOf(url)).toContain("expire");
    }
    expect(await database.collection("system.profile").findOne({ ns: "exported.rollcall_states" })).toBeNull();
    await using ofNode = mongodbStore({ url: direct });
    await expect(ofNode.read?.([ID], { logger })).rejects.toThrow();
  });

  // 'Read Concern "snapshot"': all reads of a snapshot session have the time of the first one.
  it("a snapshot keeps its moment through a pause in which an idle client would be closed", async () => {
    await using store = mongodbStore({ url: set.url("paused"), timeoutMs: 30_000 });
    await store.commit([await prepare(store, "earlier")]);
    await using snapshot = await store.snapshot?.();
    await store.commit([await prepare(store, "later")]);
    // The client of this store becomes idle later, so its end shows that the pause is long enough.
    await using idle = mongodbStore({ url: set.url("paused", "&appName=idle"), timeoutMs: 30_000 });
    await idle.read?.([ID]);
    const primary = await set.primary();
    const connections = async () => (await primary.admin({ currentOp: 1, $all: true, appName: "idle" })).inprog;
    expect(await connections()).not.toEqual([]);
    await expect.poll(connections, { timeout: 30_000, interval: 250 }).toEqual([]);
    expect(await snapshot?.read([ID])).toMatchObject([{ state: "earlier" }]);
  });

  // The specification "Server Selection": if no member matches the read preference, the selection times out.
  it("a read preference that no member matches is ignored", async () => {
    const preference = "&readPreference=secondary&readPreferenceTags=dc:none&maxStalenessSeconds=90";
    await using store = mongodbStore({ url: set.url("preferred", preference), timeoutMs: 10_000 });
    expect(await store.commit([await prepare(store, "new")])).toEqual(["ok"]);
  });

  it("a client that is not connected yet keeps its read preference, which the store ignores", async () => {
    const client = new MongoClient(set.url("lazy", "&readPreference=secondary&readPreferenceTags=dc:none"));
    onTestFinished(() => client.close());
    await using store = mongodbStore({ client, timeoutMs: 20_000 });
    expect(await store.commit([await prepare(store, "new")])).toEqual(["ok"]);
    expect(client.readPreference.mode).toBe("secondary");
  });

  // `autoConnect` in the driver's `execute_operation.ts` keeps the closed topology of a failed attempt.
  it("a client that has failed to connect is connected again, unless the application has closed it", async () => {
    const primary = await set.primary();
    const client = new MongoClient(`mongodb://late:sesame@${primary.address}/late`);
    onTestFinished(() => client.close());
    await expect(client.connect()).rejects.toThrow("Authentication failed");
    await primary.client.db("late").command({ createUser: "late", pwd: "sesame", roles: [] });
    await using store = mongodbStore({ client, timeoutMs: 30_000 });
    await prepare(store, "new");
    await client.close();
    await expect(prepare(store, "new")).rejects.toThrow("Close the client only after");
  });

  it("one bad server of three fails no request", async () => {
    const primary = await set.primary();
    const secondaries = set.members.filter((member) => member !== primary);
    const data = { failCommands: ["hello", "isMaster"], appName: "refused", errorCode: 13 };
    await secondaries[0]?.admin({ configureFailPoint: "failCommand", mode: "alwaysOn", data });
    const url = `mongodb://${[...secondaries, primary].map(({ address }) => address)}/refused?appName=refused`;
    await using store = mongodbStore({ url, timeoutMs: 30_000 });
    expect(await store.commit([await prepare(store, "new")])).toEqual(["ok"]);
  });

  it("a failure of all servers names the cause of each", async () => {
    const hosts = [`127.0.0.1:${await freePort()}`, (await set.primary()).address];
    await using store = mongodbStore({ url: `mongodb://${hosts}/failed?tls=true` });
    const message = await prepare(store, "").catch(String);
    expect(message).toContain(`${hosts[0]}: connect ECONNREFUSED`);
    expect(message).toMatch(new RegExp(`${hosts[1]}: [^;:]*(TLS|ECONNRESET)`));
  });

  it("connections that a router has forgotten cost only one request", async () => {
    await survivesForgottenConnections((await set.primary()).port, (port) =>
      mongodbLease({ service: "orders", url: `mongodb://127.0.0.1:${port}/forgotten?directConnection=true` }),
    );
  });

  it("a confirmed write and a lease survive the crash of the primary", async () => {
    const url = set.url("failover", `&${WEAK}`);
    await using store = mongodbStore({ url });
    await using lease = mongodbLease({ service: "orders", url, ttlMs: 120_000 });
    const write = await prepare(store, "confirmed");
    const held = await lease.acquire("key", { owner: "one" });
    expect(await store.commit([write])).toEqual(["ok"]);
    await (await set.primary()).process.kill();
    await expect.poll(() => store.peek?.([ID])).toEqual(["confirmed"]);
    await using other = mongodbLease({ service: "orders", url, ttlMs: 120_000 });
    expect(await other.acquire("key", { owner: "two" })).toBeUndefined();
    await held?.release();
    expect((await other.acquire("key", { owner: "two" }))?.token).toBeGreaterThan(held?.token as number);
  });
});
