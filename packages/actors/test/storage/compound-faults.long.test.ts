import { DiscoveryError } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Database, storeAt } from "../support/databases.js";
import { readAll } from "../support/misbehaving-world.js";
import { Box, StoredWorld, storeOf } from "../support/stored-world.js";

describe("a write whose response is lost", () => {
  /** Loses the response to the next commit of the key `a`, and fails the reads of its record. */
  async function withFailingReads(world: StoredWorld) {
    const left = { commits: 0, reads: 0 };
    const interrupt = (kind: keyof typeof left, entries: readonly { key: string }[]) => {
      if (left[kind] === 0 || !entries.some(({ key }) => key === "a")) return;
      left[kind]--;
      throw new DiscoveryError("UNAVAILABLE", "read ECONNRESET");
    };
    world.wrap = (store) => ({
      ...store,
      commit: (writes, request) => store.commit(writes, request).finally(() => interrupt("commits", writes)),
      read: async (ids, request) => (await store.read?.(ids, request).finally(() => interrupt("reads", ids))) ?? [],
    });
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add(7));
    Object.assign(left, { commits: 1, reads: Infinity });
    return { box, left };
  }

  it("is confirmed without a restart, although its record is unreadable for two seconds", async () => {
    await using world = new StoredWorld();
    const { box, left } = await withFailingReads(world);
    world.clock.schedule(2_000, () => {
      left.reads = 0;
    });
    expect(await world.outcome(box.add())).toBe(8);
    expect([await world.outcome(box.add()), world.stored("a"), world.starts]).toEqual([9, { count: 9 }, ["a"]]);
  });

  it("has an unknown outcome if its record stays unreadable, and the next instance finds it applied once", async () => {
    await using world = new StoredWorld();
    const { box, left } = await withFailingReads(world);
    await expect(world.clock.settle(box.add())).rejects.toThrow(/may be stored or not.*ECONNRESET/);
    left.reads = 0;
    expect(await world.outcome(box.add(0))).toBe(8);
  });
});

it("a write that reaches an empty database names that as its reason, and counts as no conflict", async () => {
  await using world = new StoredWorld();
  let database = new Database();
  const node = await world.add({ store: storeAt("main", () => database, false) });
  await world.outcome(node.boxes.get("a").add());
  database = new Database();
  await expect(world.clock.settle(node.boxes.get("a").add())).rejects.toThrow("its records have vanished");
  expect([storeOf(node).refusals.fenced, database.in("simulated/box")]).toEqual([0, []]);
});

it("a node with another database than the other hosts lists no keys from it", async () => {
  await using world = new StoredWorld();
  const [main, wrong] = [new Database(), new Database()];
  const first = await world.add({ store: storeAt("main", () => main, false) });
  await world.outcome(first.boxes.get("a").add());
  const second = await world.add({ store: storeAt("wrong", () => wrong, false) });
  await world.clock.settle(first.system.shutdown());
  await world.clock.advance(3_000);
  expect(await world.outcome(readAll(second.boxes.keys()))).toBe("STORE_UNAVAILABLE");
});

it("an erasure that another writer fences is not confirmed, and can be repeated", async () => {
  await using world = new StoredWorld();
  let isContended = true;
  world.wrap = (store) => ({
    ...store,
    async commit(writes, request) {
      const own = writes.find(({ key }) => key === "a");
      if (own && isContended) await store.claim([{ collection: own.collection, key: own.key }]);
      return await store.commit(writes, request);
    },
  });
  const boxes = entities((await world.add()).system).proxy("box", Box);
  await world.plant("a", JSON.stringify({ format: 1, values: { count: 7 } }));
  expect([await world.outcome(boxes.erase("a")), world.stored("a")]).toEqual(["NOT_CONFIRMED", { count: 7 }]);
  isContended = false;
  expect([await world.outcome(boxes.erase("a")), world.stored("a")]).toEqual([true, undefined]);
});

it("an entity that restarts during an outage has its confirmed alarm, which fires afterwards", async () => {
  await using world = new StoredWorld();
  const box = (await world.add()).boxes.get("a");
  const at = Math.ceil(world.now) + 15_000;
  await world.run(box, (storage) => storage.setAlarm("ring", at));
  world.store.fail();
  await world.clock.advance(10_000);
  expect(await world.run(box, (storage) => storage.setAlarm("ring", at + 60_000))).toBe("NOT_CONFIRMED");
  expect(await world.run(box, (storage) => storage.getAlarm("ring"))).toBe(at);
  world.store.recover();
  await world.clock.advance(10_000);
  expect(world.fired).toMatchObject([{ key: "a", name: "ring" }]);
});

it("a call that writes fails with the error of a getter in its result, and the entity goes on", async () => {
  await using world = new StoredWorld();
  const box = (await world.add()).boxes.get("a");
  const call = world.call(box, (storage) => {
    storage.set("other", 1);
    return {
      get total(): number {
        throw new Error("no total");
      },
    };
  });
  await expect(world.clock.settle(call)).rejects.toThrow("no total");
  expect(await world.outcome(box.add())).toBe(1);
});

it("a value whose name is no string is not stored", async () => {
  await using world = new StoredWorld();
  const box = (await world.add()).boxes.get("a");
  const call = world.call(box, (storage) => storage.set(7 as never, 1));
  await expect(world.clock.settle(call)).rejects.toThrow("it has to be a string");
  expect(world.stored("a")).toBeUndefined();
});
