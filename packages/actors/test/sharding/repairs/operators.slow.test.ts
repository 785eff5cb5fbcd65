import type { ActorStorage } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import { entities, rendezvous } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { describe, expect, it } from "vitest";
import { Database, storeAt } from "../../support/databases.js";
import { codeOf, readAll } from "../../support/misbehaving-world.js";
import { Box, keysUpTo, StoredWorld } from "../../support/stored-world.js";

const DAY_MS = 86_400_000;
const ID = { collection: "simulated/box", key: "a" };
const CURRENCY = [(storage: ActorStorage) => storage.set("currency", "EUR")];
const migrationsOf = (world: StoredWorld) => JSON.parse(world.store.read(ID)?.state ?? "{}").migrations;
const valuesOf = (storage: ActorStorage) =>
  Object.fromEntries(storage.names().map((name) => [name, storage.get(name)]));

describe("a release with a migration", () => {
  it("can be rolled back if it has only read", async () => {
    await using world = new StoredWorld();
    await world.outcome((await world.add()).boxes.get("a").add());
    const { boxes } = await world.add({ migrations: CURRENCY });
    await world.run(boxes.get("a"), (storage) => storage.flush());
    expect(await world.run(boxes.get("a"), valuesOf)).toEqual({ count: 1, currency: "EUR" });
    await world.add();
    expect([await world.run(boxes.get("a"), valuesOf), migrationsOf(world)]).toEqual([{ count: 1 }, 0]);
  });

  it("can be rolled back after writes to a release that reads its shape, and does not migrate twice", async () => {
    await using world = new StoredWorld();
    const migrations = [(storage: ActorStorage) => storage.set("count", 10 * (storage.get<number>("count") ?? 0))];
    const box = (await world.add()).boxes.get("a");
    const results = [await world.outcome(box.add())];
    for (const release of [{ migrations }, {}, { readsUpToMigration: 1 }, { migrations }]) {
      await world.add(release);
      results.push(await world.outcome(box.add()));
    }
    expect(results).toEqual([1, 11, "UNDECODABLE", 12, 13]);
  });

  it.each([
    ["calls flush()", (storage: ActorStorage) => storage.flush()],
    ["sets the first alarm", (storage: ActorStorage) => storage.setAlarm("ring", 4e12)],
  ])("is stored by a read if it %s", async (_, migration) => {
    await using world = new StoredWorld();
    await world.outcome((await world.add()).boxes.get("a").add());
    await world.outcome((await world.add({ migrations: [migration] })).boxes.get("a").add(0));
    expect(migrationsOf(world)).toBe(1);
  });

  it("migrates an actor that has only an alarm, once", async () => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const { boxes } = await world.add();
    await world.run(boxes.get("a"), (storage) => storage.setAlarm("end", world.now + 60_000));
    const rename = (storage: ActorStorage) => {
      storage.setAlarm("expire", storage.getAlarm("end") as number);
      storage.deleteAlarm("end");
    };
    await world.add({ migrations: [rename] });
    await world.run(boxes.get("b"), (storage) => storage.setAlarm("expire", world.now + 60_000));
    await world.clock.advance(70_000);
    expect(world.fired.map(({ key, name }) => `${key} ${name}`)).toEqual(["a expire", "b expire"]);
    expect(await world.outcome(readAll(boxes.keys()))).toEqual([]);
  });

  it("warns of an alarm that is stored without a number of migrations", async () => {
    await using world = new StoredWorld({ migrations: CURRENCY });
    await world.plant("a", null, [{ name: "end", at: Math.ceil(world.now) + DAY_MS }]);
    expect(await world.run((await world.add()).boxes.get("a"), valuesOf)).toEqual({});
    expect(world.logged).toMatchObject([{ message: expect.stringContaining("count as up to date"), key: "a" }]);
  });
});

it("all alarms fire on three nodes after their type was renamed with SQL", async () => {
  await using world = new StoredWorld({ placement: rendezvous() });
  const database = new Database();
  const connect = () => ({ store: storeAt("main", () => database) });
  const before = await world.start();
  const carts = entities(before).host("cart", { actor: Box, handsOverCache: true, ...connect() }, world);
  const keys = keysUpTo(90);
  const plan = (storage: ActorStorage) => storage.setAlarm("ring", world.now + 30_000);
  await world.outcome(Promise.all(keys.map((key) => world.call(carts.get(key), plan))));
  await world.clock.settle(before.shutdown());
  database.rename("simulated/cart", "simulated/box");
  for (let node = 0; node < 3; node++) await world.add(connect());
  await world.clock.advance(30_000);
  expect(world.fired.map(({ key }) => key).sort()).toEqual(keys.sort());
});

it("a write succeeds after the empty record of its running entity was deleted, but not after a full one was", async () => {
  await using world = new StoredWorld();
  const database = new Database();
  const box = (await world.add({ store: storeAt("main", () => database) })).boxes.get("a");
  const results = [await world.outcome(box.add(0))];
  for (let round = 0; round < 2; round++) {
    database.delete(ID);
    results.push(await world.outcome(box.add()));
  }
  expect(results).toEqual([0, 1, "NOT_CONFIRMED"]);
});

describe.each([false, true])("entities of the type job and scheduled jobs, with a minimal store: %s", (isMinimal) => {
  it("keep their own records, whichever has had a key first, also after a restart", async () => {
    await using world = new StoredWorld();
    const database = new Database();
    const runs = { export: 0, cleanup: 0 };
    for (const count of [1, 2]) {
      const system = await world.start();
      const store = storeAt("main", () => database, isMinimal);
      const jobs = entities(system).host("job", { actor: Box, handsOverCache: true, store, idleMs: 1_000 }, world);
      const before = { ...runs };
      expect(await world.outcome(jobs.get("export").add())).toBe(count);
      for (const name of ["export", "cleanup"] as const) {
        schedule(system, name, "* * * * * *", () => void runs[name]++, { store });
      }
      await world.clock.advance(5_000);
      if (count === 1 && !isMinimal) expect(await world.outcome(readAll(jobs.keys()))).toEqual(["export"]);
      expect(await world.outcome(jobs.get("cleanup").add())).toBe(count);
      await world.clock.advance(5_000);
      expect((await world.clock.settle(readAll(jobs.keys()))).sort()).toEqual(["cleanup", "export"]);
      expect(Math.min(runs.export - before.export, runs.cleanup - before.cleanup)).toBeGreaterThanOrEqual(8);
      await world.clock.settle(system.shutdown());
    }
    expect(world.logged).toEqual([]);
  });
});

describe("the trouble of one actor fails no other", () => {
  const addAll = (world: StoredWorld, boxes: { get(key: string): { add(): Promise<number> } }, keys: string[]) =>
    world.clock.settle(Promise.all(keys.map((key) => boxes.get(key).add().catch(codeOf))), 60_000);

  it.each(["claim", "commit"] as const)("if %s fails for its record with an unknown error", async (method) => {
    await using world = new StoredWorld();
    world.wrap = (store) => ({
      ...store,
      [method]: async (entries: { key: string }[], request: never) => {
        if (entries.some(({ key }) => key === "k7")) throw new Error("error 4711");
        return await store[method](entries as never, request);
      },
    });
    const results = await addAll(world, (await world.add()).boxes, keysUpTo(30));
    expect(results.flatMap((result, at) => (result === 1 ? [] : at))).toEqual([7]);
  });

  it("if its state is too large for the link", async () => {
    await using world = new StoredWorld({ maxStorageBytes: 10_000_000 });
    world.wrap = (store): Store => ({
      name: store.name,
      claim: store.claim,
      due: store.due,
      keys: store.keys,
      commit: async (writes, request) => {
        await sleep(
          world.clock,
          writes.reduce((sum, { state }) => sum + (state?.length ?? 0), 0) / 1_000,
          request?.signal,
        );
        return await store.commit(writes, request);
      },
    });
    const { boxes } = await world.add();
    const keys = keysUpTo(8);
    await addAll(world, boxes, [...keys, "large"]);
    const large = world.call(boxes.get("large"), (storage) => storage.set("text", "x".repeat(6_000_000))).catch(codeOf);
    expect([await addAll(world, boxes, keys), await world.outcome(large)]).toEqual([
      keys.map(() => 2),
      "NOT_CONFIRMED",
    ]);
  });
});

describe("a request to the store", () => {
  it("loads at most about 8 MiB, also if large states follow small ones of their type", async () => {
    await using world = new StoredWorld();
    const large = keysUpTo(40).map((key) => `large-${key}`);
    const state = JSON.stringify({ format: 1, migrations: 0, values: { text: "x".repeat(1_000_000) } });
    for (const key of large) await world.plant(key, state);
    let most = 0;
    world.wrap = (store) => ({
      ...store,
      claim: async (ids, request) => {
        const records = await store.claim(ids, request);
        most = Math.max(most, records.filter((record) => record.state === state).length);
        return records;
      },
    });
    const { boxes } = await world.add();
    const counts = await world.outcome(Promise.all([...keysUpTo(600), ...large].map((key) => boxes.get(key).add(0))));
    expect([counts.length, most]).toEqual([640, 9]);
  });

  it.each([
    ["reads many records for has()", true, 20],
    ["waits for its turn before its timeout begins, if has() has to list keys", false, Infinity],
  ])("%s", async (_, canRead, mostRequests) => {
    await using world = new StoredWorld();
    let requests = 0;
    let last: Promise<unknown> = Promise.resolve();
    /** Like a store with one connection for listings. */
    const inTurn = <Result>(request: () => Promise<Result>) => {
      requests++;
      last = last.then(() => sleep(world.clock, 1));
      return last.then(request);
    };
    world.wrap = ({ read, ...store }) => ({
      ...store,
      keys: (query, request) => inTurn(() => store.keys(query, request)),
      ...(canRead && read && { read: (ids, request) => inTurn(() => read(ids, request)) }),
    });
    await world.plant("k5", '{"format":1,"migrations":0,"values":{"count":1}}');
    const { boxes } = await world.add();
    const results = await world.clock.settle(Promise.all(keysUpTo(2_000).map((key) => boxes.has(key))), 60_000);
    expect(results.flatMap((result, at) => (result ? at : []))).toEqual([5]);
    expect(requests).toBeLessThan(mostRequests);
  });
});
