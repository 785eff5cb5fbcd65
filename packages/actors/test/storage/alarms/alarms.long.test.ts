import { sleep } from "@rollcall/core";
import { detached } from "@rollcall/core/adapter";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { nameOf, shardOf } from "../../../src/kinds/entities/shards/entity-name.js";
import { readAll } from "../../support/misbehaving-world.js";
import { Box, keysUpTo, type StoredNode, StoredWorld, storeOf } from "../../support/stored-world.js";

const DAY_MS = 86_400_000;

/** @returns the time of the alarms */
async function setAll(world: StoredWorld, { boxes }: StoredNode, keys: readonly string[], inMs: number) {
  const at = Math.ceil(world.now + inMs);
  await world.outcome(
    Promise.all(keys.map((key) => world.call(boxes.get(key), (storage) => storage.setAlarm("ring", at)))),
  );
  return at;
}

function expectOnce(world: StoredWorld, keys: readonly string[], at: number, withinMs = 200) {
  expect(world.fired.map(({ key }) => key).sort()).toEqual([...keys].sort());
  expect(world.fired.filter((fired) => fired.at < at || fired.at > at + withinMs)).toEqual([]);
}

const alarmsOf = ({ system }: StoredNode) => system.cluster.explain().actors?.storage?.alarms[0];

describe.each([
  ["with a store", {}],
  ["without a store", { store: false }],
])("an alarm %s", (_, spec) => {
  it.each([0, 3_000, 60_000])("in %i ms wakes its entity at that time, also if it was passivated", async (inMs) => {
    await using world = new StoredWorld({ ...spec, idleMs: 1_000 });
    const node = await world.add();
    const at = await setAll(world, node, ["a"], inMs);
    await world.clock.advance(inMs + 20_000);
    expectOnce(world, ["a"], at);
    expect(alarmsOf(node)).toEqual({ type: "box", fired: 1, failed: 0, givenUp: 0, overdue: 0, overdueMs: 0 });
    expect([await world.outcome(readAll(node.boxes.keys())), world.logged]).toEqual([[], []]);
  });

  it("fires on the node that owns the key by then, without a call", async () => {
    await using world = new StoredWorld(spec);
    const first = await world.add();
    const at = await setAll(world, first, keysUpTo(300), 30_000);
    const [second, third] = [await world.add(), await world.add()];
    await world.clock.settle(Promise.all([first, third].map(({ system }) => system.shutdown())));
    expect(await world.outcome(second.boxes.has("k1"))).toBe(true);
    await world.clock.advance(40_000);
    expectOnce(world, keysUpTo(300), at);
    expect(new Set(world.fired.map(({ host }) => host))).toEqual(new Set([second.system.cluster.self.host]));
  });

  it("of a singleton moves with it", async () => {
    await using world = new StoredWorld();
    const systems = await world.form(2);
    const states: unknown[] = [];
    class One extends Box {
      override onActivate(state?: unknown): void {
        states.push(state);
      }
    }
    world.onPassivate = () => "state";
    const [one] = systems.map((system) =>
      system.singleton.host(
        "one",
        { actor: One, handsOverCache: true, store: world.storeOf(system), ...spec },
        "one",
        world,
      ),
    );
    const at = Math.ceil(world.now + 30_000);
    await world.run(one!, (storage) => storage.setAlarm("ring", new Date(at)));
    await world.clock.settle(systems[0].shutdown());
    await world.clock.advance(40_000);
    expectOnce(world, ["one"], at);
    expect(states).toEqual([undefined, "state"]);
  });

  it("that is set again in its own handler stays (workerd 6866)", async () => {
    await using world = new StoredWorld(spec);
    world.onAlarm = (storage, name) =>
      world.fired.length < 4 && storage.setAlarm(name, world.now + 7_000 * (world.fired.length - 1));
    await setAll(world, await world.add(), ["a"], 100);
    await world.clock.advance(60_000);
    expect(world.fired).toHaveLength(4);
  });

  it.each(["setAlarm", "clear"] as const)(
    "is repeated if its handler calls %s, commits, and then throws",
    async (method) => {
      await using world = new StoredWorld(spec);
      const node = await world.add();
      const next = Math.ceil(world.now + DAY_MS);
      const seen: unknown[] = [];
      world.onAlarm = async (storage, name) => {
        storage[method](name, next);
        seen.push(storage.getAlarm(name));
        await storage.flush();
        if (world.fired.length < 3) throw new Error("the other entity is away");
      };
      await setAll(world, node, ["a"], 100);
      await world.clock.advance(20_000);
      const after = method === "clear" ? undefined : next;
      expect(seen).toEqual([after, after, after]);
      expect(await world.run(node.boxes.get("a"), (storage) => storage.getAlarm("ring"))).toBe(after);
    },
  );

  it("that has woken its entity fires, although onActivate sets it again", async () => {
    await using world = new StoredWorld({ ...spec, idleMs: 1_000 });
    world.onActivate = (storage) => storage.setAlarm("tick", world.now + 10_000);
    await world.outcome((await world.add()).boxes.get("a").add(0));
    await world.clock.advance(35_000);
    expect([world.fired.length, world.starts.length]).toEqual([3, 4]);
  });

  it("keeps its backoff when its entity stops between the attempts", async () => {
    await using world = new StoredWorld({ ...spec, idleMs: 200 });
    world.onAlarm = () => Promise.reject(new Error("the mail server is away"));
    const at = await setAll(world, await world.add(), ["a"], 0);
    await world.clock.advance(40_000);
    expect(world.fired.map((fired) => Math.round((fired.at - at) / 1_000))).toEqual([0, 1, 3, 7, 15, 31]);
  });

  it("whose handler hangs is reported", async () => {
    await using world = new StoredWorld(spec);
    world.onAlarm = () => sleep(world.clock, 31_000);
    await setAll(world, await world.add(), ["a"], 0);
    await world.clock.advance(32_000);
    expect(world.logged).toMatchObject([{ key: "a", hook: "onAlarm", afterMs: 30_000 }]);
  });

  it("that was cancelled or replaced does not return, on any node (dapr 2705)", async () => {
    await using world = new StoredWorld(spec);
    const node = await world.add();
    await setAll(world, node, ["deleted", "cleared", "later"], 5_000);
    expect(await world.run(node.boxes.get("deleted"), (storage) => storage.deleteAlarm("ring"))).toBe(true);
    await world.run(node.boxes.get("cleared"), (storage) => storage.clear());
    const at = await setAll(world, node, ["later"], 25_000);
    await world.add();
    await world.clock.advance(60_000);
    expectOnce(world, ["later"], at);
  });

  it("in 60 days does not fire early", async () => {
    await using world = new StoredWorld(spec);
    const node = await world.add();
    const at = await setAll(world, node, ["a"], 60 * DAY_MS);
    await world.clock.advance(20_000);
    expect(world.fired).toEqual([]);
    const skippedMs = at - 20_000 - world.now;
    world.clockOf(node.system).wallTime = () => world.now + skippedMs;
    await world.clock.advance(30_000);
    expectOnce(world, ["a"], at);
  });

  it("whose handler throws is repeated with growing pauses, and delays no other alarm of its entity", async () => {
    await using world = new StoredWorld(spec);
    const node = await world.add();
    world.onAlarm = (storage, name) => {
      if (name === "other") return;
      storage.setAlarm("undone", 0);
      throw new Error("the mail server is away");
    };
    await setAll(world, node, ["a"], 0);
    await world.run(node.boxes.get("a"), (storage) => storage.setAlarm("other", world.now + 10_000));
    await world.clock.advance(20_000);
    expect(world.fired.map(({ name }) => name)).toEqual(["ring", "ring", "ring", "ring", "other", "ring"]);
    expect(world.logged[0]).toMatchObject({
      key: "a",
      alarm: "ring",
      message: "onAlarm failed, and is called again later",
    });
    expect(alarmsOf(node)).toMatchObject({ fired: 1, failed: 5, overdue: 1 });
    world.onAlarm = undefined;
    await world.clock.advance(100_000);
    expect([world.fired.length, alarmsOf(node)?.overdue]).toEqual([7, 0]);
  });

  it.each([
    ["", 0, 'The name of an alarm is ""'],
    ["a\u0000", 0, "contains U+0000"],
    ["a", Number.NaN, "The time of the alarm a is NaN"],
    ["a", 60_000, "not seconds or a duration"],
    ["a", "2030-01-01", "pass a Date, a Temporal.Instant, a Temporal.ZonedDateTime or milliseconds since 1970"],
  ])("named %j at %j is refused", async (name, at, message) => {
    await using world = new StoredWorld(spec);
    const call = world.call((await world.add()).boxes.get("a"), (storage) => storage.setAlarm(name, at as number));
    await expect(world.clock.settle(call)).rejects.toThrow(message);
  });
});

describe("stored alarms", () => {
  it("store the writes of their handlers, and do not conflict with calls (celld 142, orleans 6597)", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    world.onAlarm = async (storage) => {
      const count = storage.get<number>("count") ?? 0;
      await sleep(world.clock, 30);
      storage.set("count", count + 100);
    };
    await setAll(world, node, ["a"], 100);
    for (let calls = 0; calls < 30; calls++)
      await world.outcome(sleep(world.clock, 7).then(() => node.boxes.get("a").add()));
    expect(world.store.read({ collection: "simulated/box", key: "a" })?.alarms).toEqual([]);
    expect([world.stored("a"), world.starts]).toEqual([{ count: 130 }, ["a"]]);
  });

  it("store nothing of a handler that throws at once, also if other code of the actor runs next", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    world.onAlarm = (storage) => {
      storage.set("undone", true);
      detached(() => queueMicrotask(() => storage.set("other", true)));
      throw new Error("the mail server is away");
    };
    await setAll(world, node, ["a"], 0);
    await world.clock.advance(500);
    expect(world.stored("a")).toEqual({ other: true });
  });

  it("do not fire after a call that is still running has cancelled them", async () => {
    await using world = new StoredWorld({ reentrant: true });
    const node = await world.add();
    await setAll(world, node, ["a"], 1_000);
    await world.run(node.boxes.get("a"), (storage) => storage.deleteAlarm("ring") && sleep(world.clock, 2_000));
    expect(world.fired).toEqual([]);
  });

  it("fire once after the whole cluster was down for many periods (orleans 8867 and 4989, dapr 4500)", async () => {
    await using world = new StoredWorld();
    const first = await world.add();
    await setAll(world, first, keysUpTo(50), 5_000);
    world.kill(first.system);
    await world.clock.advance(DAY_MS);
    const at = world.now;
    await world.add();
    await world.clock.advance(30_000);
    expectOnce(world, keysUpTo(50), at, 2_000);
  });

  it("wait until their type is hosted (effect 7018)", async () => {
    await using world = new StoredWorld();
    const first = await world.add();
    await setAll(world, first, ["a"], 5_000);
    await world.clock.settle(entities(first.system).stop("box"));
    await world.clock.advance(60_000);
    expect([world.fired, world.logged]).toEqual([[], []]);
    const at = world.now;
    world.host(first.system);
    await world.clock.advance(5_000);
    expectOnce(world, ["a"], at, 1_000);
  });

  it("that were due while the store was away fire when it is back", async () => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const node = await world.add();
    await setAll(world, node, ["listed"], 6_000);
    await setAll(world, node, ["unlisted"], 30_000);
    await world.clock.advance(4_000);
    world.store.fail();
    await world.clock.advance(120_000);
    expect(alarmsOf(node)).toMatchObject({ overdue: 1 });
    world.store.recover();
    const at = world.now;
    await world.clock.advance(10_000);
    expectOnce(world, ["listed", "unlisted"], at, 2_500);
  });

  it("fire again if the node crashes before the commit of the handler", async () => {
    await using world = new StoredWorld();
    const first = await world.add();
    world.onAlarm = () => world.fired.length === 1 && world.kill(first.system);
    await setAll(world, first, ["a"], 1_000);
    await world.clock.advance(2_000);
    await world.add();
    expect(world.fired.map(({ host }) => host)).toEqual(["10.0.0.1", "10.0.0.2"]);
  });

  it("that are far away are neither loaded nor start an entity (dapr 6018, orleans 1520)", async () => {
    await using world = new StoredWorld();
    const first = await world.add();
    await setAll(world, first, keysUpTo(2_000), DAY_MS);
    world.kill(first.system);
    const second = await world.add();
    await world.clock.advance(20_000);
    expect(storeOf(second).loads).toBe(0);
    expect(world.timersOf(second.system)).toBeLessThan(50);
  });

  it("fire although thousands of earlier ones hang or cannot be read", async () => {
    await using world = new StoredWorld({ hookTimeoutMs: 1_000 });
    const first = await world.add();
    await setAll(world, first, keysUpTo(2_500), 4_000);
    await setAll(world, first, ["good"], 4_100);
    world.kill(first.system);
    await world.plant("bad", "{", [{ name: "ring", at: 0 }], shardOf(nameOf("box", "bad")));
    const hanging = Promise.withResolvers<void>();
    world.onAlarm = (_storage, _name, key) => key !== "good" && hanging.promise;
    await world.clock.advance(10_000);
    const node = await world.add();
    await world.clock.advance(9_000); // each hookTimeoutMs, 256 further handlers begin
    expect(world.fired.map(({ key }) => key)).toContain("good");
    expect(alarmsOf(node)).toMatchObject({ fired: 1, overdue: 2_501 });
    hanging.resolve();
  });

  it("are limited to 1,000 for one entity, which all fire in the order of their times", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    const names = keysUpTo(1_000);
    await world.run(box, (storage) => names.forEach((name, at) => void storage.setAlarm(name, world.now + 2_000 - at)));
    expect(await world.run(box, (storage) => storage.setAlarm("more", 0))).toBe("TOO_LARGE");
    await world.clock.advance(10_000);
    expect(world.fired.map(({ name }) => name)).toEqual(names.reverse());
  });
});
