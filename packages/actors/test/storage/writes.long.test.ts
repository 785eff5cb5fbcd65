import { type ActorStorage, DistributedActor } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { codeOf, readAll } from "../support/misbehaving-world.js";
import { Box, keysUpTo, StoredWorld, storeOf } from "../support/stored-world.js";

describe("the writes of an entity", () => {
  it("survive a crash of all nodes", async () => {
    await using world = new StoredWorld();
    const first = await world.add();
    await world.outcome(first.boxes.get("a").add(7));
    world.kill(first.system);
    expect(await world.outcome((await world.add()).boxes.get("a").add())).toBe(8);
  });

  it("of one turn share two commits, and reads make no request", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    const addToAll = (by: number) =>
      world.outcome(Promise.all(keysUpTo(200).map((key) => node.boxes.get(key).add(by))));
    await addToAll(0);
    expect(storeOf(node)).toMatchObject({ loads: 200, commits: 0 });
    await addToAll(1);
    expect(storeOf(node)).toMatchObject({ commits: 2, writes: 200, waiting: 0 });
    const { claim, commit } = world.store.requests;
    expect(await addToAll(0)).toEqual(Array(200).fill(1));
    expect(world.store.requests).toMatchObject({ claim, commit });
    expect(world.logged).toEqual([]);
  });

  it("do not hold the mailbox: later calls run during a commit, and all respond in order", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    const box = node.boxes.get("a");
    await world.outcome(box.add(0));
    world.store.stall();
    const responses: number[] = [];
    let hasRun = false;
    void box.add().then((count) => responses.push(count));
    await world.clock.advance(100);
    for (const by of [0, 1, 0, 1]) void box.add(by).then((count) => responses.push(count));
    const last = world.call(box, () => (hasRun = true));
    await world.clock.advance(100);
    expect({ hasRun, responses }).toEqual({ hasRun: true, responses: [] });
    world.store.recover();
    await world.outcome(last);
    expect(responses).toEqual([1, 1, 2, 2, 3]);
    expect(storeOf(node).commits).toBe(2);
  });

  it("are undone if the call throws, also after an await, and those of the call before stay", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    const before = box.add(5);
    const thrown = world.call(box, async (storage, context) => {
      storage.clear();
      storage.set("other", 1);
      storage.setAlarm("never", 0);
      await sleep(context.clock, 50);
      throw new Error("no");
    });
    expect(await world.outcome(Promise.all([before, thrown.catch(codeOf)]))).toEqual([5, "REMOTE_ERROR"]);
    expect(await world.run(box, (storage) => [storage.names(), storage.getAlarm("never")])).toEqual([
      ["count"],
      undefined,
    ]);
    await world.clock.advance(10_000);
    expect([world.stored("a"), world.fired]).toEqual([{ count: 5 }, []]);
  });

  it.each<[string, (storage: ActorStorage) => unknown, unknown]>([
    ["set", (storage) => storage.set("count", 6), 6],
    ["set to null", (storage) => storage.set("count", null), null],
    ["delete", (storage) => storage.delete("count"), undefined],
    ["clear", (storage) => storage.clear(), undefined],
  ])("show in the next read, and not once they are undone: %s", async (_, change, changed) => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add(5));
    const seen: unknown[] = [];
    const read = (storage: ActorStorage) => void seen.push(storage.get("count"));
    await world.run(box, (storage) => {
      read(storage);
      change(storage);
      read(storage);
      throw new Error("no");
    });
    await world.run(box, (storage) => {
      read(storage);
      seen.push(storage.get("other"));
    });
    expect(seen).toEqual([5, changed, 5, undefined]);
  });

  it("before a flush stay if the call throws later", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    let afterFlush: unknown;
    await world.run(box, async (storage) => {
      storage.set("first", 1);
      await storage.flush();
      afterFlush = world.stored("a");
      storage.set("second", 2);
      throw new Error("no");
    });
    expect([afterFlush, world.stored("a")]).toEqual([{ first: 1 }, { first: 1 }]);
  });

  it("of a timer are committed without a call, and a call that throws meanwhile does not undo them", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.run(box, (storage, { clock }) => void clock.schedule(100, () => storage.set("timer", 1)));
    await world.run(box, async (storage, { clock }) => {
      await sleep(clock, 200);
      storage.set("call", 1);
      throw new Error("no");
    });
    expect(world.stored("a")).toEqual({ timer: 1 });
  });

  it("of concurrent calls of a reentrant entity lose no update", async () => {
    await using world = new StoredWorld({ reentrant: true });
    const box = (await world.add()).boxes.get("a");
    const calls = keysUpTo(20).map((_, at) =>
      world.call(box, async (storage, { clock }) => {
        storage.set("count", (storage.get<number>("count") ?? 0) + 1);
        await sleep(clock, at % 7);
      }),
    );
    await world.outcome(Promise.all(calls));
    expect(world.stored("a")).toEqual({ count: 20 });
  });

  it("of onActivate and onPassivate are stored before the entity moves", async () => {
    await using world = new StoredWorld();
    world.onActivate = (storage) => storage.set("starts", (storage.get<number>("starts") ?? 0) + 1);
    world.onPassivate = (storage) => storage.set("stopped", true);
    const first = await world.add();
    await world.outcome(first.boxes.get("a").add());
    await world.add();
    await world.outcome(first.boxes.get("a").add());
    expect(world.stored("a")).toEqual({ starts: 2, count: 2, stopped: true });
  });

  it("all arrive while the entities move from node to node, and nothing is logged", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    const calls: Promise<unknown>[] = [];
    let isOver = false;
    const calling = (async () => {
      for (; !isOver; await sleep(world.clock, 20)) calls.push(boxes.get(`k${calls.length % 10}`).add());
    })();
    for (let round = 0; round < 2; round++) await world.clock.settle((await world.add()).system.shutdown());
    isOver = true;
    await world.clock.settle(calling.then(() => Promise.all(calls)));
    const total = keysUpTo(10).reduce((sum, key) => sum + Number(world.stored(key)?.count), 0);
    expect([total, world.logged]).toEqual([calls.length, []]);
  });

  it("above maxStorageBytes are refused with the sizes, and the entity goes on", async () => {
    await using world = new StoredWorld({ maxStorageBytes: 1_000 });
    const node = await world.add();
    const box = node.boxes.get("a");
    const refused = world.call(box, (storage) => storage.set("text", "日".repeat(400)));
    await expect(world.clock.settle(refused)).rejects.toMatchObject({
      code: "TOO_LARGE",
      message: expect.stringMatching(/With "text", .* would have 1206 bytes, and maxStorageBytes allows 1000/),
    });
    expect(await world.outcome(box.add())).toBe(1);
    expect(storeOf(node).refusals.tooLarge).toBe(1);
  });

  it("need a store, and say so", async () => {
    await using world = new StoredWorld({ store: false });
    const box = (await world.add()).boxes.get("a");
    await expect(world.clock.settle(box.add())).rejects.toThrow(
      "has no store for values. Host its type with the option",
    );
  });
});

describe("the keys of a type with a store", () => {
  it("include stored ones once, also for a node without a store, and not those that were cleared or only read", async () => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const { boxes, system } = await world.add();
    const keys = [...keysUpTo(2_100), "\u0000", "\uffff0", "日本語"];
    await world.outcome(Promise.all([...keys, "cleared"].map((key) => boxes.get(key).add())));
    await world.run(boxes.get("cleared"), (storage) => storage.clear());
    await world.outcome(boxes.get("read").add(0));
    await world.clock.advance(3_000);
    await world.outcome(boxes.get("k7").add(0));
    const caller = await world.start();
    await world.join([caller], system);
    const proxy = entities(caller).proxy("box", Box, {
      placement: { name: "newest", choose: (_, [node]) => node as never },
    });
    await world.clock.advance(500);
    expect([...(await world.outcome(readAll(proxy.keys())))].sort()).toEqual(keys.sort());
    const has = await world.outcome(Promise.all(["k1", "\u0000", "k", "cleared", "read"].map((key) => proxy.has(key))));
    expect(has).toEqual([true, true, false, false, false]);
    expect(world.store.read({ collection: "simulated/box", key: "read" })).toBeUndefined();
  });

  it("are an error while the store is away, not an empty list", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    world.store.fail();
    expect(await world.outcome(readAll(boxes.keys()))).toBe("STORE_UNAVAILABLE");
    expect(await world.outcome(boxes.has("a"))).toBe("STORE_UNAVAILABLE");
  });
});

describe("the options of a storage", () => {
  it.each([
    [{ store: {} }, "store is an object with nothing; it has to be a Store"],
    [{ store: Promise.resolve() }, "it has to be a Store"],
    [{ maxStorageBytes: 0 }, "maxStorageBytes is 0"],
    [{ migrations: () => {} }, "it has to be an array of functions"],
  ])("%o is refused for entities and singletons", async (options, message) => {
    await using world = new StoredWorld();
    const system = await world.start();
    expect(() => world.host(system, options as never)).toThrow(message);
    expect(() => system.singleton.host("one", { actor: Box, ...(options as object) }, "one", world)).toThrow(message);
  });

  it("an entity without a store and without onAlarm is told what it lacks", async () => {
    class Plain extends DistributedActor.with("look") {
      look(): string[] {
        return this.context.storage.names();
      }
    }
    await using world = new StoredWorld();
    const plain = entities((await world.add()).system).host("plain", Plain);
    await expect(world.clock.settle(plain.get("a").look())).rejects.toThrow(
      "has no storage: host it with the option store",
    );
  });
});
