import type { ActorStorage } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { keysUpTo, type StoredNode, StoredWorld } from "../../support/stored-world.js";

const ring = (world: StoredWorld, { boxes }: StoredNode) =>
  world.run(boxes.get("poison"), (storage: ActorStorage) => storage.setAlarm("ring", Math.ceil(world.now) + 3_000));
const givenUp = ({ system }: StoredNode) => system.cluster.explain().actors?.storage?.alarms[0]?.givenUp;

/** Restarts the only node whenever `crash` has ended it, as a supervisor does. @returns the number of crashes */
async function supervise(
  world: StoredWorld,
  hook: "onAlarm" | "onActivate",
  forMs: number,
  onCrash = (_?: number) => {},
) {
  let node = await world.add({ idleMs: 500 });
  await ring(world, node);
  await world.clock.advance(1_500);
  let crashes = 0;
  const crash = (attempt?: number) => {
    onCrash(attempt);
    crashes++;
    world.kill(node.system);
    return new Promise(() => {});
  };
  if (hook === "onAlarm") world.onAlarm = (_storage, _name, _key, { attempt }) => crash(attempt);
  else world.onActivate = () => crash();
  for (const until = world.now + forMs; world.now < until; await world.clock.advance(500)) {
    if (world.running.length > 0) continue;
    const system = await world.start();
    node = { system, boxes: world.host(system) };
  }
  return crashes;
}

describe("an alarm that ends its process", () => {
  it.each(["onAlarm", "onActivate"] as const)("in %s backs off, and its key is named", async (hook) => {
    await using world = new StoredWorld();
    expect(await supervise(world, hook, 120_000)).toBe(4);
    const named = world.logged.filter(({ message }) => `${message}`.includes("interrupted again"));
    expect(named).toMatchObject([2, 3].map((attempt) => ({ key: "poison", alarm: "ring", attempt })));
  });

  it("in a migration backs off, and its key is named", async () => {
    await using world = new StoredWorld();
    const old = await world.add();
    await ring(world, old);
    await world.clock.settle(old.system.shutdown());
    let crashes = 0;
    for (const until = world.now + 120_000; world.now < until; await world.clock.advance(500)) {
      if (world.running.length > 0) continue;
      const system = await world.start();
      world.host(system, { migrations: [() => new Promise(() => world.kill(system) ?? crashes++)] });
    }
    expect(crashes).toBe(4);
    expect(world.logged.at(-1)).toMatchObject({ message: expect.stringContaining("interrupted again"), key: "poison" });
  });

  it("is told its attempt on each node, and is given up after maxAlarmAttempts", async () => {
    await using world = new StoredWorld({ maxAlarmAttempts: 3 });
    const attempts: unknown[] = [];
    await supervise(world, "onAlarm", 120_000, (attempt) => void attempts.push(attempt));
    expect([attempts, world.stored("poison")]).toEqual([[1, 2, 3], undefined]);
    expect(world.logged.at(-1)).toMatchObject({ message: expect.stringContaining("maxAlarmAttempts"), key: "poison" });
  });
});

it.each([1, 2, 3])("an alarm that ends its process gets no other one deleted, with %i attempts", async (most) => {
  await using world = new StoredWorld({ maxAlarmAttempts: most });
  let node = await world.add();
  const at = Math.ceil(world.now) + 3_000;
  const keys = keysUpTo(20);
  for (const key of keys.toSpliced(10, 0, "poison"))
    await world.run(node.boxes.get(key), (storage) => storage.setAlarm("ring", at));
  world.onAlarm = async (storage, _name, key) => {
    const { system } = node;
    await sleep(world.clock, key === "poison" ? 500 : 1_000);
    if (key === "poison") world.kill(system);
    if (!world.running.includes(system)) await new Promise(() => {});
    storage.set("rang", true);
  };
  for (const until = world.now + 150_000; world.now < until; await world.clock.advance(500)) {
    if (world.running.length > 0) continue;
    const system = await world.start();
    node = { system, boxes: world.host(system) };
  }
  expect([...keys, "poison"].map((key) => world.stored(key))).toEqual([...keys.map(() => ({ rang: true })), undefined]);
  expect(world.fired.filter(({ key }) => key === "poison")).toHaveLength(Math.max(most, 2));
});

// quartz-mongodb 192
it.each([
  ["runs", 60_000],
  ["has to start", 500],
])("an attempt whose commit gets no response does not count, if its entity %s", async (_, idleMs) => {
  await using world = new StoredWorld({ idleMs, maxAlarmAttempts: 2 });
  let losses = 0;
  world.wrap = (store) => ({
    ...store,
    async commit(writes, request) {
      const results = await store.commit(writes, request);
      if (losses > 0 && writes.some(({ key }) => key === "poison") && losses--) throw new Error("connection reset");
      return results;
    },
  });
  await ring(world, await world.add());
  await world.clock.advance(1_500);
  losses = 4;
  const attempts: number[] = [];
  world.onAlarm = (_storage, _name, _key, { attempt }) => void attempts.push(attempt);
  await world.clock.advance(300_000);
  expect([losses, attempts]).toEqual([0, [1]]);
  expect(world.logged.filter(({ message }) => `${message}`.includes("interrupted"))).toEqual([]);
});

it("an alarm whose migration throws keeps its record and its attempts", async () => {
  await using world = new StoredWorld({ maxAlarmAttempts: 1 });
  const old = await world.add();
  await ring(world, old);
  await world.clock.settle(old.system.shutdown());
  const record = () => ({ ...world.store.read({ collection: "simulated/box", key: "poison" }), version: 0 });
  const before = record();
  const fail = () => Promise.reject(new Error("no such field"));
  await world.add({ migrations: [(storage) => storage.set("half", true), fail] });
  await world.clock.advance(200_000);
  expect(record()).toEqual(before);
});

describe.each([
  ["with a store", {}],
  ["without a store", { store: false }],
])("an alarm %s whose handler throws", (_, spec) => {
  it("is told its attempt and its time, and is deleted after maxAlarmAttempts", async () => {
    await using world = new StoredWorld({ ...spec, idleMs: 500, maxAlarmAttempts: 4 });
    const node = await world.add();
    const at = Math.ceil(world.now) + 3_000;
    const attempts: unknown[] = [];
    world.onAlarm = (storage, name, _key, attempt) => {
      attempts.push({ ...attempt, stored: storage.getAlarm(name) });
      throw new Error("no paper");
    };
    await world.run(node.boxes.get("a"), (storage) => storage.setAlarm("ring", at));
    await world.clock.advance(120_000);
    expect(attempts).toEqual([1, 2, 3, 4].map((attempt) => ({ attempt, at, stored: at })));
    expect([givenUp(node), await world.outcome(node.boxes.has("a"))]).toEqual([1, false]);
  });
});

it("the backoff of a failing alarm goes on where it was when its key has moved", async () => {
  await using world = new StoredWorld();
  const attempts: number[] = [];
  world.onAlarm = (_storage, _name, _key, { attempt }) => Promise.reject(new Error(`${attempts.push(attempt)}`));
  await ring(world, await world.add());
  await world.clock.advance(20_000);
  await world.add();
  await world.clock.advance(15_000);
  const pauses = world.fired.slice(1).map(({ at }, index) => Math.round((at - (world.fired[index]?.at ?? 0)) / 1_000));
  expect([attempts, pauses]).toEqual([
    [1, 2, 3, 4, 5, 6],
    [1, 2, 4, 8, 16],
  ]);
});

it("an alarm that its handler sets again begins with the first attempt, and leaves no attempts in the state", async () => {
  await using world = new StoredWorld();
  const attempts: number[] = [];
  world.onAlarm = (storage, name, _key, { attempt }) => {
    if (attempts.push(attempt) === 1) throw new Error("no paper");
    storage.setAlarm(name, world.now + (attempts.length < 3 ? 1_000 : 86_400_000));
  };
  await ring(world, await world.add());
  await world.clock.advance(10_000);
  expect(attempts).toEqual([1, 2, 1]);
  const { state } = world.store.read({ collection: "simulated/box", key: "poison" }) ?? {};
  expect(state).toBe('{"format":1,"migrations":0,"values":{}}');
});

it("a start that throws is no attempt of the alarm that has caused it", async () => {
  await using world = new StoredWorld({ idleMs: 500, maxAlarmAttempts: 1 });
  await ring(world, await world.add());
  world.onActivate = () => Promise.reject(new Error("not yet"));
  await world.clock.advance(10_000);
  world.onActivate = undefined;
  await world.clock.advance(20_000);
  expect(world.fired).toHaveLength(1);
});
