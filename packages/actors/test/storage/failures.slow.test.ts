import { inspect } from "node:util";
import { isSafeToRepeat } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { detached } from "@rollcall/core/adapter";
import type { RecordId, Store } from "@rollcall/core/store";
import { describe, expect, it } from "vitest";
import { codeOf } from "../support/misbehaving-world.js";
import { Box, keysUpTo, StoredWorld, storeOf } from "../support/stored-world.js";

const stateOf = (values: object, migrations = 0) => JSON.stringify({ format: 1, migrations, values });

describe("an entity with a store", () => {
  it("goes on from the stored state when a write has succeeded and its response was lost (orleans 6128)", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add());
    world.store.loseResponses(1);
    const error = await world.clock.settle(box.add().catch((error: unknown) => error));
    expect([codeOf(error), isSafeToRepeat(error)]).toEqual(["NOT_CONFIRMED", false]);
    world.store.recover();
    expect(await world.outcome(box.add())).toBe(3);
  });

  it("is not wedged after a conflict: it loads again, and the calls that waited succeed (orleans 4697, actor-ts 963)", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    const box = node.boxes.get("a");
    await world.outcome(box.add());
    await world.plant("a", stateOf({ count: 100 }));
    const slow = world.call(box, (_, { clock }) => sleep(clock, 500));
    await world.outcome(slow);
    const calls = [box.add(), world.call(box, (_, { clock }) => sleep(clock, 500)), box.add()];
    const outcomes = await world.outcome(Promise.all(calls.map((call) => call.catch(codeOf))));
    expect(outcomes).toEqual(["NOT_CONFIRMED", "NOT_CONFIRMED", 101]);
    expect(storeOf(node).refusals.fenced).toBe(1);
  });

  it("hands no state of onPassivate to its next instance after a failed commit", async () => {
    await using world = new StoredWorld();
    let passivations = 0;
    world.onPassivate = () => passivations++;
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add());
    world.store.fail();
    await world.outcome(box.add());
    world.store.recover();
    expect([await world.outcome(box.add()), passivations]).toEqual([2, 0]);
  });

  it("whose timer writes after a failed commit does not end the process", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add());
    world.store.fail();
    const outcome = await world.run(box, async (storage, { clock }) => {
      for (const afterMs of [10, 500]) detached(() => clock.schedule(afterMs, () => storage.set("count", afterMs)));
      await sleep(clock, 1_000);
    });
    expect([outcome, world.stored("a")]).toEqual(["NOT_CONFIRMED", { count: 1 }]);
  });

  it("confirms a write whose response has waited for a blocked event loop", async () => {
    await using world = new StoredWorld();
    const { boxes, system } = await world.add();
    await world.outcome(boxes.get("a").add());
    for (let round = 0; round < 4; round++) {
      world.store.onWrite = () => world.pause(system, 4_500);
      expect(await world.outcome(boxes.get("a").add())).toBe(2 + round);
      world.store.onWrite = undefined;
      await world.clock.advance(2_000);
      await world.outcome(boxes.get("a").add(0));
    }
  });

  it("has nothing cached when it moves from A to B and back (dapr/dotnet-sdk 986)", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add());
    const other = await world.add();
    await world.outcome(box.add());
    await world.clock.settle(other.system.shutdown());
    expect([await world.outcome(box.add()), world.starts]).toEqual([3, ["a", "a", "a"]]);
  });

  it("finishes a method during which it has to move, and stores its writes (dapr 4768)", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    const call = world.call(box, async (storage, { clock }) => {
      await sleep(clock, 3_000);
      storage.set("count", 41);
      return "done";
    });
    await world.add();
    expect([await world.outcome(call), await world.outcome(box.add())]).toEqual(["done", 42]);
  });

  it("can be written again after it was cleared and removed (pekko-persistence-r2dbc 85, orleans 4053)", async () => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const box = (await world.add()).boxes.get("a");
    for (const idleMs of [0, 3_000]) {
      await world.outcome(box.add(5));
      await world.run(box, (storage) => storage.clear());
      await world.clock.advance(idleMs);
      expect(world.stored("a")).toBeUndefined();
      expect(await world.outcome(box.add())).toBe(1);
    }
  });

  it("confirms nothing when its frozen node thaws after another one has loaded the state", async () => {
    await using world = new StoredWorld();
    const [first] = [await world.add(), await world.add()];
    const frozen = await world.add();
    await world.outcome(frozen.boxes.get("a").add(10));
    let late: Promise<unknown> | undefined;
    world.clockOf(frozen.system).schedule(0, () => {
      late = frozen.boxes.get("a").add(1_000).catch(codeOf);
    });
    world.pause(frozen.system, 20_000);
    await world.clock.advance(19_000);
    expect(await world.outcome(first.boxes.get("a").add(0))).toBe(10);
    await world.clock.advance(10_000);
    expect(await late).toBeTypeOf("string");
    expect(await world.outcome(first.boxes.get("a").add(0))).toBe(10);
    expect(world.stored("a")).toEqual({ count: 10 });
  });
});

describe("a state that cannot be read (orleans 713)", () => {
  it.each([
    ["{", "JSON"],
    ["[]", "is not of the form"],
    ['{"format":5}', "format 5 of a later release"],
    ['{"format":2,"migrations":0,"values":{},"lists":{"log":{}}}', 'its member "lists" is damaged'],
    [stateOf({ count: 1 }, 3), "has been through 3 migrations, and this node has 0"],
  ])("%s fails its key alone, and is never overwritten", async (state, why) => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const node = await world.add();
    await world.plant("bad", state);
    const [bad, good] = [node.boxes.get("bad").add(), node.boxes.get("good").add()];
    await expect(world.clock.settle(bad)).rejects.toMatchObject({
      code: "UNDECODABLE",
      message: expect.stringContaining(why),
    });
    expect(await world.outcome(good)).toBe(1);
    await world.clock.advance(5_000);
    expect(world.store.read({ collection: "simulated/box", key: "bad" })?.state).toBe(state);
    expect([world.starts, storeOf(node).refusals.unreadable]).toEqual([["good"], 1]);
  });

  it.each([
    '{"values":private}',
    stateOf({ count: { $: "Map", value: ["private"] } }),
    ...["Date", "BigInt", "RegExp", "Actor", "private"].map(($) =>
      stateOf({ count: { $, value: "(private", methods: "add" } }),
    ),
  ])("%s is not quoted to callers or in the log", async (state) => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.plant("a", state);
    const error = await world.clock.settle(box.add().catch((thrown: unknown) => thrown));
    expect(`${error}`).toContain("cannot be read");
    expect(inspect([error, world.logged], { depth: 9 })).not.toContain("private");
  });

  it("a value of an unknown type fails when it is read, and stays when others are written", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    const price = { $: "Type", name: "money", value: 5 };
    await world.plant("a", stateOf({ price }));
    expect(await world.run(box, (storage) => storage.get("price"))).toBe("UNDECODABLE");
    await world.outcome(box.add());
    expect(world.stored("a")).toEqual({ price, count: 1 });
  });
});

describe("migrations", () => {
  it("run once and in order for an older state, and not for a new key", async () => {
    const runs: string[] = [];
    await using world = new StoredWorld({
      idleMs: 1_000,
      migrations: [
        () => void runs.push("done before"),
        (storage) => void (runs.push("rename") && storage.set("count", storage.get("n"))),
        async (storage) => void (runs.push("delete") && storage.delete("n")),
      ],
    });
    const { boxes } = await world.add();
    await world.plant("old", stateOf({ n: 41 }, 1));
    for (const count of [42, 43]) {
      expect(await world.outcome(Promise.all([boxes.get("old").add(), boxes.get("new").add()]))).toEqual([
        count,
        count - 41,
      ]);
      await world.clock.advance(3_000);
    }
    expect([runs, world.stored("old")]).toEqual([["rename", "delete"], { count: 43 }]);
  });

  it("store the new time of a due alarm in their own commit", async () => {
    const later = 4e12;
    await using world = new StoredWorld({ migrations: [(storage) => storage.setAlarm("charge", later)] });
    world.onAlarm = () => Promise.reject(new Error("no"));
    const box = (await world.add()).boxes.get("a");
    await world.plant("a", stateOf({ count: 1 }), [{ name: "charge", at: 0 }]);
    await world.outcome(box.add(0));
    expect(world.store.read({ collection: "simulated/box", key: "a" })?.alarms).toEqual([
      { name: "charge", at: later },
    ]);
  });

  it("store nothing if one of them throws, even after a flush", async () => {
    await using world = new StoredWorld({
      migrations: [
        async (storage) => {
          storage.set("count", 0);
          await storage.flush();
        },
        () => Promise.reject(new Error("no such field")),
      ],
    });
    const box = (await world.add()).boxes.get("a");
    await world.plant("a", stateOf({ count: 41 }));
    await expect(world.clock.settle(box.add())).rejects.toThrow(
      "cannot be read or migrated, and stays unchanged: no such field",
    );
    await world.clock.advance(1_000);
    expect(world.stored("a")).toEqual({ count: 41 });
  });
});

describe("a store that is away", () => {
  it.each(["fail", "stall"] as const)(
    "(%s) gives coded errors in time and one warning, and all goes on afterwards",
    async (fault) => {
      await using world = new StoredWorld();
      const node = await world.add();
      const { boxes } = node;
      await world.outcome(Promise.all([...keysUpTo(2_500), "reader"].map((key) => boxes.get(key).add())));
      world.store[fault]();
      const writes = keysUpTo(2_500).map((key) => boxes.get(key).add().catch(codeOf));
      const cold = keysUpTo(2_500).map((key) =>
        boxes
          .get(`cold-${key}`)
          .add()
          .catch((error) => [codeOf(error), isSafeToRepeat(error)].join()),
      );
      expect(await world.outcome(boxes.get("reader").add(0))).toBe(1);
      expect(new Set(await world.outcome(Promise.all(writes)))).toEqual(new Set(["NOT_CONFIRMED"]));
      expect(new Set(await world.outcome(Promise.all(cold)))).toEqual(new Set(["STORE_UNAVAILABLE,true"]));
      expect(storeOf(node)).toMatchObject({ waiting: 0, problem: expect.stringContaining("simulated") });
      world.store.recover();
      await world.clock.advance(2_000);
      expect(await world.outcome(boxes.get("cold-k1").add())).toBe(1);
      expect(await world.outcome(boxes.get("k2400").add())).toBe(2);
      expect(world.logged.map(({ message }) => message)).toEqual([
        expect.stringContaining("a request to the store failed"),
      ]);
      expect(storeOf(node).problem).toBeUndefined();
    },
  );

  it("makes an entity refuse calls when too many of its responses wait", async () => {
    await using world = new StoredWorld(
      {},
      { configure: ({ actors }) => void Object.assign(actors, { mailboxSize: 50 }) },
    );
    const node = await world.add();
    const box = node.boxes.get("a");
    await world.outcome(box.add(0));
    world.store.stall();
    const calls = Promise.all(keysUpTo(80).map(() => box.add().catch(codeOf)));
    await world.clock.advance(1_000);
    expect(storeOf(node)).toMatchObject({ waiting: 50, refusals: { congested: 30 } });
    world.store.recover();
    expect((await world.outcome(calls)).slice(49, 51)).toEqual([50, "STORE_UNAVAILABLE"]);
    expect(world.stored("a")).toEqual({ count: 50 });
  });

  it("for one record, which is locked, fails no other key of the same request", async () => {
    await using world = new StoredWorld();
    const store = world.store.connect();
    let isLocked = false;
    const check = (ids: readonly RecordId[]) => {
      const locked = ids.filter(({ key }) => isLocked && key === "k3");
      if (locked.length > 0) throw Object.assign(new Error("k3 is locked"), { locked });
    };
    const claim: Store["claim"] = async (ids) => check(ids) ?? store.claim(ids);
    const commit: Store["commit"] = async (writes) => check(writes) ?? store.commit(writes);
    const { boxes } = await world.add({ store: { name: "mine", claim, commit, due: store.due, keys: store.keys } });
    const addTo = (count: number) =>
      world.outcome(Promise.all(keysUpTo(count).map((key) => boxes.get(key).add().catch(codeOf))));
    await addTo(5);
    isLocked = true;
    expect(await addTo(5)).toEqual([2, 2, 2, "NOT_CONFIRMED", 2]);
    expect(await addTo(7)).toEqual([3, 3, 3, "STORE_UNAVAILABLE", 3, 1, 1]);
  });

  it("for the content of one record fails no other key of the same request, and that key is logged", async () => {
    await using world = new StoredWorld();
    const store = world.store.connect();
    const check = (isBad: boolean) => {
      if (isBad) throw Object.assign(new Error("against a constraint"), { isRejected: true });
    };
    const claim: Store["claim"] = async (ids) => check(ids.some(({ key }) => key === "k7")) ?? store.claim(ids);
    const commit: Store["commit"] = async (writes) =>
      check(writes.some(({ key }) => key === "k30")) ?? store.commit(writes);
    const { boxes } = await world.add({ store: { name: "mine", claim, commit, due: store.due, keys: store.keys } });
    const outcomes = await world.outcome(Promise.all(keysUpTo(50).map((key) => boxes.get(key).add().catch(codeOf))));
    expect(outcomes).toEqual(Object.assign(Array(50).fill(1), { 7: "STORE_UNAVAILABLE", 30: "NOT_CONFIRMED" }));
    expect(world.logged).toContainEqual(expect.objectContaining({ key: "k7" }));
  });

  it.each(["onPassivate", "onStop"] as const)(
    "while a node leaves loses the writes of %s, and the node says so",
    async (hook) => {
      await using world = new StoredWorld();
      const [first, second] = [await world.add(), await world.add()];
      await world.outcome(first.boxes.get("a").add());
      world[hook] = (storage) => storage.set("stopped", true);
      world.store.fail();
      await world.clock.settle(second.system.shutdown());
      expect(await second.system.terminated).toMatchObject({ lostStates: 1 });
      expect(world.logged).toContainEqual(expect.objectContaining({ message: "an actor failed while it stopped" }));
    },
  );

  it("does not keep a node from leaving", async () => {
    await using world = new StoredWorld();
    world.onPassivate = (storage) => storage.set("stopped", true);
    const [first, second] = [await world.add(), await world.add()];
    await world.outcome(first.boxes.get("a").add());
    world.store.stall();
    await world.clock.settle(second.system.shutdown(), 10_000);
    world.store.recover();
    expect(await world.outcome(first.boxes.get("a").add())).toBe(2);
  });

  it.each([
    ["hangs", () => new Promise(() => {}), "commit took longer than 4000 ms"],
    ["throws", () => JSON.parse("{"), "JSON"],
    ["returns nothing", async () => {}, 'commit has to return an array of one "ok" or "fenced" for each write'],
  ])("a store of the program whose commit %s confirms nothing", async (_, broken, why) => {
    await using world = new StoredWorld();
    const { claim, commit: works, due, keys } = world.store.connect();
    const commit: Store["commit"] = (writes) => (writes[0]?.key === "a" ? (broken() as never) : works(writes));
    const { boxes } = await world.add({ store: { name: "mine", claim, commit, due, keys } });
    await expect(world.clock.settle(boxes.get("a").add())).rejects.toMatchObject({
      code: "NOT_CONFIRMED",
      message: expect.stringContaining(why),
    });
  });
});

describe("a singleton with a store", () => {
  it("keeps its values and alarms through a crash, and starts when the store is back", async () => {
    await using world = new StoredWorld();
    const start = async () => {
      const system = await world.start();
      return {
        system,
        one: system.singleton.host(
          "one",
          { actor: Box, handsOverCache: true, store: world.storeOf(system) },
          "one",
          world,
        ),
      };
    };
    const first = await start();
    await world.outcome(first.one.add(7));
    await world.run(first.one, (storage) => storage.setAlarm("tick", world.now + 60_000));
    world.kill(first.system);
    world.store.fail();
    const { one } = await start();
    await expect(world.clock.settle(one.add())).rejects.toThrow(
      "the state cannot be loaded: simulated: the database is unavailable",
    );
    world.store.recover();
    expect(await world.outcome(one.add())).toBe(8);
    await world.clock.advance(60_000);
    expect(world.fired).toMatchObject([{ key: "one", name: "tick" }]);
  });
});
