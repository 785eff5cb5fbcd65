import { withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities, rendezvous } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Box, keysUpTo, type Script, StoredWorld } from "../../support/stored-world.js";

const KEY = "初日 🎭";
const DAY_MS = 86_400_000;
const never: Script = () => new Promise(() => {});
const ringIn =
  (ms: number): Script =>
  (storage, context) =>
    storage.setAlarm("ring", Math.ceil(context.now()) + ms);

/** The operator is on another node than the owner. */
async function twoNodes(world: StoredWorld) {
  const operator = await world.add();
  const owner = await world.add();
  const boxes = entities(operator.system).proxy("box", Box);
  return { boxes, box: boxes.get(KEY), owner, inspect: () => world.clock.settle(boxes.inspect(KEY)) };
}

describe.each([
  ["with a store", {}],
  ["without a store", { store: false }],
])("an entity %s", (_, spec) => {
  it("shows its call, its mailbox, its last error and the attempts of its alarm", async () => {
    await using world = new StoredWorld(spec);
    const { box, inspect, owner } = await twoNodes(world);
    world.onAlarm = () => Promise.reject(new Error("no paper"));
    await world.run(box, ringIn(0));
    await world.clock.advance(2_000);
    const calls = [1, 2, 3].map(() => world.call(box, (_storage, { clock }) => sleep(clock, 600)));
    await world.clock.advance(300);
    expect(await inspect()).toMatchObject({
      key: KEY,
      owner: `${owner.system.cluster.self}`,
      status: "running",
      call: { method: "run", runningMs: expect.closeTo(300, -2) },
      waitingCalls: 2,
      lastError: { during: "onAlarm", message: "no paper" },
      alarms: [{ name: "ring", attempts: 2 }],
    });
    await world.outcome(Promise.all(calls));
  });

  it("is not started by an inspection, and its alarm can be fired a day early", async () => {
    await using world = new StoredWorld({ ...spec, idleMs: 500 });
    const { box, boxes, inspect } = await twoNodes(world);
    expect(await inspect()).toMatchObject({ status: "absent", alarms: [] });
    await world.run(box, ringIn(DAY_MS));
    await world.clock.advance(2_000);
    expect([await inspect(), world.starts]).toMatchObject([{ status: "passivated", alarms: [{ attempts: 0 }] }, [KEY]]);
    const found = await world.outcome(Promise.all(["ring", "other"].map((name) => boxes.fireAlarm(KEY, name))));
    await world.clock.advance(100);
    expect([found, world.fired.length]).toEqual([[true, false], 1]);
  });

  it("loses a failing alarm that is deleted, and does not exist afterwards", async () => {
    await using world = new StoredWorld(spec);
    const { box, boxes } = await twoNodes(world);
    world.onAlarm = () => Promise.reject(new Error("no paper"));
    await world.run(box, ringIn(0));
    await world.clock.advance(2_000);
    expect(await world.outcome(boxes.deleteAlarm(KEY, "ring"))).toBe(true);
    await world.clock.advance(200_000);
    expect([world.fired.length, await world.outcome(boxes.has(KEY))]).toEqual([2, false]);
  });

  it("is erased with the state that its onPassivate returns", async () => {
    await using world = new StoredWorld(spec);
    const { box, boxes, inspect } = await twoNodes(world);
    world.onPassivate = () => "secret";
    await world.run(box, ringIn(5_000));
    expect(await world.outcome(Promise.all([boxes.erase(KEY), boxes.erase(KEY)]))).toEqual([true, false]);
    await world.clock.advance(20_000);
    expect([(await inspect()).status, world.starts, world.fired]).toEqual(["absent", [KEY], []]);
  });

  it("whose call hangs is repaired only with force, and then handles the calls that wait", async () => {
    await using world = new StoredWorld(spec);
    const { box, boxes } = await twoNodes(world);
    world.call(box, never).catch(() => {});
    await world.clock.advance(100);
    await expect(world.clock.settle(boxes.restart(KEY))).rejects.toThrow(
      /box "初日 🎭" was not repaired: run has not ended/,
    );
    const waiting = world.call(box, () => "handled");
    expect(await world.outcome(Promise.all([boxes.restart(KEY, { force: true }), waiting]))).toEqual([true, "handled"]);
  });
});

describe("a stored entity", () => {
  it("reads a correction after a restart, which the log names", async () => {
    await using world = new StoredWorld();
    const { box, boxes } = await twoNodes(world);
    await world.outcome(box.add());
    await world.plant(KEY, '{"format":1,"migrations":0,"values":{"count":7}}');
    expect([await world.outcome(box.add(0)), await world.outcome(boxes.restart(KEY))]).toEqual([1, true]);
    expect(await world.outcome(box.add(0))).toBe(7);
    expect(world.logged.at(-1)).toMatchObject({ type: "box", key: KEY, repair: "restart", from: expect.any(String) });
  });

  it("whose state cannot be read shows that without quoting it, and can be erased", async () => {
    await using world = new StoredWorld();
    const { box, boxes, inspect } = await twoNodes(world);
    await world.plant(KEY, "{private", [{ name: "ring", at: Math.ceil(world.now) + DAY_MS }]);
    expect(await world.outcome(box.add())).toBe("UNDECODABLE");
    const inspection = await inspect();
    expect(inspection).toMatchObject({ problem: expect.stringContaining("not valid JSON"), bytes: 8, alarms: [{}] });
    expect(JSON.stringify(inspection)).not.toContain("private");
    expect([await world.outcome(boxes.erase(KEY)), await world.outcome(box.add())]).toEqual([true, 1]);
    expect((await inspect()).alarms).toEqual([]);
  });

  it.each([true, false])("shows its values only on request, if exposeValues is %s", async (exposeValues) => {
    await using world = new StoredWorld({ exposeValues, idleMs: 500 });
    const { box, boxes, inspect } = await twoNodes(world);
    await world.outcome(box.add(5));
    for (const status of ["running", "passivated"]) {
      expect(await inspect()).toMatchObject({ status, bytes: 6 });
      expect(await inspect()).not.toHaveProperty("values");
      const asked = world.outcome(boxes.inspect(KEY, { values: true }).then(({ values }) => values));
      expect(await asked).toEqual(exposeValues ? { count: 5 } : "INVALID_OPTION");
      await world.clock.advance(2_000);
    }
  });

  it("that is given up fails a caller on its own node, too", async () => {
    await using world = new StoredWorld();
    const { boxes, owner } = await twoNodes(world);
    const local = world.call(owner.boxes.get(KEY), never).catch(({ message }) => message);
    await world.clock.advance(100);
    await world.outcome(boxes.restart(KEY, { force: true }));
    expect(await world.outcome(local)).toContain("was given up by request");
  });

  it("that a later release has migrated shows that before any call", async () => {
    await using world = new StoredWorld();
    const { inspect } = await twoNodes(world);
    await world.plant(KEY, '{"format":1,"migrations":1,"values":{"count":7}}');
    expect((await inspect()).problem).toContain("A later release");
  });

  it("cannot write after it was given up and erased", async () => {
    await using world = new StoredWorld();
    const { box, boxes } = await twoNodes(world);
    const late = world.call(box, (storage, { clock }) => sleep(clock, 4_000).then(() => storage.set("count", 9)));
    await world.clock.advance(100);
    const ends = await world.outcome(Promise.allSettled([late, boxes.erase(KEY, { force: true })]));
    await world.clock.advance(5_000);
    expect([ends, world.stored(KEY)]).toMatchObject([[{ status: "rejected" }, { value: true }], undefined]);
  });

  it("that waits for its state shows that, and no hook", async () => {
    await using world = new StoredWorld({});
    world.wrap = (store) => ({ ...store, claim: () => new Promise(() => {}) });
    const { box, inspect } = await twoNodes(world);
    void box.add().catch(() => {});
    await world.clock.advance(200);
    expect(await inspect()).toMatchObject({ status: "starting", call: { method: "loading" } });
  });

  it("is not reported as erased or absent while the store is unavailable", async () => {
    await using world = new StoredWorld({ idleMs: 500 });
    const { box, boxes, inspect } = await twoNodes(world);
    await world.outcome(box.add());
    await world.clock.advance(5_000);
    world.store.fail();
    expect(await inspect()).toMatchObject({ status: "unknown", problem: expect.stringContaining("unavailable") });
    expect(await world.outcome(boxes.erase(KEY))).toBe("STORE_UNAVAILABLE");
    world.store.recover();
    await world.clock.advance(5_000);
    expect(await world.outcome(box.add())).toBe(2);
  });

  it.each([3, 12])("loses no call and no write to restarts while %i nodes join", async (joining) => {
    await using world = new StoredWorld({ placement: rendezvous() });
    const { system } = await world.add();
    const boxes = entities(system).proxy("box", Box);
    const keys = keysUpTo(20);
    const work = async (key: string) => {
      for (let turn = 0; turn < 60; turn++) {
        await Promise.all([
          boxes.get(key).add(),
          boxes.restart(key),
          boxes.deleteAlarm(key, "none"),
          boxes.get(key).add(),
        ]);
        await sleep(world.clock, 100);
      }
    };
    const working = Promise.all(keys.map(work));
    for (let nodes = 0; nodes < joining; nodes++) await world.add();
    await world.clock.settle(working, 600_000);
    expect(keys.map((key) => world.stored(key))).toEqual(keys.map(() => ({ count: 120 })));
  });
});

describe("the error of a call that times out", () => {
  const messageOf = (call: Promise<unknown>) => call.then(String, ({ message }) => message);

  it("names the key, the whole time limit, and the load instead of a deadlock", async () => {
    await using world = new StoredWorld();
    const system = await world.start();
    const box = world.host(system).get(KEY);
    // Too few of these calls end in time for the node to learn their duration and refuse the rest.
    const slowly: Script = (_storage, { clock }) => sleep(clock, 2_000);
    const messages = await world.outcome(Promise.all(keysUpTo(60).map(() => messageOf(world.call(box, slowly)))));
    expect(messages[40]).toMatch(
      /^box "初日 🎭" on \S+ did not respond to run within 5000 ms.* more calls than it can/,
    );
    expect(messages[40]).not.toMatch(/waits for this actor|\$entity/);
  });

  it("blames a call that has run for its whole time, although others wait too", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get(KEY);
    await world.outcome(box.add());
    void world.call(box, never).catch(() => {});
    const calls = [1, 2, 3].map(() => messageOf(withOptions(box, { timeoutMs: 500 }).add()));
    expect((await world.clock.settle(Promise.all(calls)))[0]).toContain("is still handling run");
  });

  it("names keys(), and not the request behind it", async () => {
    await using world = new StoredWorld();
    const boxes = entities(await world.start()).proxy("box", Box);
    expect(await world.outcome(messageOf(boxes.keys().next()))).toBe(
      "No instance of box handled keys() in time: no node hosts box.",
    );
  });
});
