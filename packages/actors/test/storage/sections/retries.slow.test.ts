import { AsyncLocalStorage } from "node:async_hooks";
import type { ClusterSettings } from "@rollcall/cluster";
import { ActorError, type CallInterceptor, carry, DistributedActor } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities, workers } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Box, keysUpTo, type Script, type StoredNode, StoredWorld } from "../../support/stored-world.js";

const HANDLERS = ["receiver", "compensation"] as const;
const refuse = () => Promise.reject(new Error("closed"));
const stuckOf = ({ system }: StoredNode) => system.cluster.explain().actors?.storage?.stuckSends;
const withActors = (actors: Partial<ClusterSettings["actors"]>) => ({
  configure: (settings: ClusterSettings) => void Object.assign(settings.actors, actors),
});

const send = (world: StoredWorld, { boxes }: StoredNode, script: Script, from = "a") =>
  world.run(boxes.get(from), (storage) => storage.send(boxes.get(`to ${from}`)).run(world.script(script)));

describe("the retry policy", () => {
  it.each(HANDLERS)("lets a %s that ends its process back off, and names its send", async (handler) => {
    await using world = new StoredWorld();
    let node = await world.add();
    let crashes = 0;
    const crash = () => {
      crashes++;
      world.kill(world.running[0]!);
      return new Promise(() => {});
    };
    world.onSendFailed = crash;
    await send(world, node, handler === "receiver" ? crash : refuse);
    for (const until = world.now + 120_000; world.now < until; await world.clock.advance(500)) {
      if (world.running.length === 0) node = await world.add();
    }
    expect(crashes).toBe(4);
    expect(stuckOf(node)).toMatchObject([{ key: "a", method: "run", problem: expect.stringContaining("4 attempts") }]);
  });

  it.each(HANDLERS)("forgets the interruptions of a %s once it has thrown", async (handler) => {
    await using world = new StoredWorld({ retrySends: handler === "receiver" });
    let runs = 0;
    const faulty = () => (++runs > 1 ? refuse() : new Promise(() => world.kill(world.running[0]!)));
    world.onSendFailed = faulty;
    await send(world, await world.add(), handler === "receiver" ? faulty : refuse);
    await world.clock.until(() => runs === 1, 60_000, "the crash");
    await world.add();
    await world.clock.until(() => runs === 3, 60_000, "two errors");
    await world.clock.advance(500);
    expect(world.recordOf("a")?.state).toContain('"interruptions":0');
  });

  it("lets a send back off whose sender outlives the crashes of the receiver", async () => {
    await using world = new StoredWorld({}, { backend: true });
    const system = await world.start();
    const [boxes, far] = [world.host(system), entities(system).proxy("far", Box)];
    let crashes = 0;
    const crash = world.script(() => {
      crashes++;
      world.kill(world.running[1]!);
      return new Promise(() => {});
    });
    await world.clock.advance(5_000);
    await world.run(boxes.get("a"), (storage) => storage.send(far.get("b")).run(crash));
    for (const until = world.now + 120_000; world.now < until; await world.clock.advance(500)) {
      if (world.running.length === 1)
        entities(await world.start()).host("far", { actor: Box, handsOverCache: true, store: true }, world);
    }
    expect(crashes).toBe(4);
  });

  it.each(HANDLERS)("keeps the backoff of a %s that throws, although the sender stops in between", async (handler) => {
    await using world = new StoredWorld({ idleMs: 500, retrySends: handler === "receiver" });
    let runs = 0;
    const bug = () => Promise.reject(new Error(`bug ${++runs}`));
    world.onSendFailed = bug;
    await send(world, await world.add(), handler === "receiver" ? bug : refuse);
    await world.clock.advance(150_000);
    expect(runs).toBe(8);
  });

  it("does not give a slow receiver up for the repetitions of its own send", async () => {
    await using world = new StoredWorld();
    let runs = 0;
    const node = await world.add();
    await send(world, node, () => sleep(world.clock, 200_000 + runs++));
    await world.clock.advance(300_000);
    expect([runs, stuckOf(node) ?? []]).toEqual([1, []]);
  });

  it("does not take a receiver that throws after the timeout for one that crashes", async () => {
    await using world = new StoredWorld({ retrySends: true });
    let isMended = false;
    const node = await world.add();
    await send(world, node, () => isMended || sleep(world.clock, 10_000).then(refuse));
    await world.clock.advance(600_000);
    expect(stuckOf(node)).toMatchObject([{ problem: expect.stringContaining("closed") }]);
    isMended = true;
    await world.clock.advance(80_000);
    expect(stuckOf(node) ?? []).toEqual([]);
  });

  it.each(["alarm", "send"])("lets a slow %s end although its key is polled", async (kind) => {
    await using world = new StoredWorld();
    const node = await world.add();
    const box = node.boxes.get("to a");
    let runs = 0;
    const slow = () => sleep(world.clock, 90_000 + runs++);
    world.onAlarm = slow;
    await (kind === "send" ? send(world, node, slow) : world.run(box, (storage) => storage.setAlarm("a", world.now)));
    for (let polls = 0; polls < 30; polls++) {
      void Promise.allSettled([box.run(world.script(() => {}))]);
      await world.clock.advance(20_000);
    }
    expect(runs).toBe(2);
  });

  it("lets an alarm back off whose actor cannot start", async () => {
    await using world = new StoredWorld({ idleMs: 500 });
    await world.run((await world.add()).boxes.get("a"), (storage) => storage.setAlarm("ring", world.now + 3_000));
    world.onActivate = refuse;
    await world.clock.advance(60_000);
    expect(world.starts.length).toBeLessThan(12);
    world.onActivate = undefined;
    await world.clock.advance(60_000);
    expect(world.fired).toHaveLength(1);
  });

  it.each([
    ["a full queue", false, new ActorError("TOO_LARGE", "full"), "repeated"],
    ["an abort", false, new DOMException("aborted", "AbortError"), "repeated"],
    ["an unexpected error", true, new TypeError("fetch failed"), "repeated"],
    ["an expected error", true, Object.assign(new Error("closed"), { expected: true }), "rejected"],
  ])("decides about a send that meets %s (retrySends: %s)", async (_, retrySends, error, outcome) => {
    await using world = new StoredWorld(retrySends ? { retrySends } : {});
    const seen: string[] = [];
    let runs = 0;
    world.onSendFailed = () => seen.push("rejected");
    await send(world, await world.add(), () => (runs++ === 0 ? Promise.reject(error) : seen.push("repeated")));
    await world.clock.advance(5_000);
    expect(seen).toEqual([outcome]);
  });
});

describe("maxBackgroundTasks", () => {
  it("is not filled by the sends to one slow receiver", async () => {
    await using world = new StoredWorld({}, withActors({ maxBackgroundTasks: 8 }));
    const node = await world.add();
    const slow = world.script(() => sleep(world.clock, 500));
    for (const key of keysUpTo(40))
      await world.run(node.boxes.get(key), (storage) => storage.send(node.boxes.get("slow")).run(slow));
    let runs = 0;
    await send(world, node, () => runs++);
    await world.clock.advance(200);
    expect(runs).toBe(1);
    await world.clock.advance(30_000);
  });

  it("lets a new alarm pass a backlog of alarms that keep failing", async () => {
    await using world = new StoredWorld({}, withActors({ maxBackgroundTasks: 2 }));
    const { boxes } = await world.add();
    const ring = (key: string) => world.run(boxes.get(key), (storage) => storage.setAlarm("ring", world.now));
    world.onAlarm = () => sleep(world.clock, 2_000).then(refuse);
    for (const key of keysUpTo(20)) await ring(key);
    await world.clock.advance(45_000);
    await ring("new");
    await world.clock.advance(2_500);
    expect(JSON.stringify(world.fired)).toContain("new");
    world.onAlarm = undefined;
    await world.clock.advance(3_000);
  });

  it.each(["alarm", "worker's start", ...HANDLERS])("counts each %s, and holds up no call", async (kind) => {
    await using world = new StoredWorld({}, withActors({ maxBackgroundTasks: 5 }));
    const node = await world.add();
    let [running, most, ended] = [0, 0, 0];
    const work = async () => {
      most = Math.max(most, ++running);
      await sleep(world.clock, 3_000);
      running--;
      ended++;
    };
    class Worker extends DistributedActor {
      onActivate = work;
      run(signal: AbortSignal) {
        return sleep(world.clock, 1e6, signal);
      }
    }
    world.onAlarm = world.onSendFailed = work;
    if (kind === "worker's start") workers(node.system).host("worker", { actor: Worker, count: 20 });
    for (const key of keysUpTo(20)) {
      if (kind === "alarm") await world.run(node.boxes.get(key), (storage) => storage.setAlarm("ring", 0));
      else if (kind !== "worker's start") await send(world, node, kind === "receiver" ? work : refuse, key);
    }
    expect([await world.outcome(node.boxes.get("k19").add()), ended]).toEqual([1, 0]);
    await world.clock.advance(30_000);
    expect([most, ended]).toEqual([5, 20]);
  });

  it("lets a send pass alarms that hang", async () => {
    await using world = new StoredWorld({}, withActors({ maxBackgroundTasks: 2 }));
    const node = await world.add();
    const hanging = Promise.withResolvers<void>();
    world.onAlarm = () => hanging.promise;
    for (const key of keysUpTo(5)) await world.run(node.boxes.get(key), (storage) => storage.setAlarm("ring", 0));
    await send(world, node, (storage) => storage.set("got", true));
    await world.clock.advance(500);
    hanging.resolve();
    expect([world.fired.length, world.stored("to a")]).toEqual([2, { got: true }]);
  });
});

it.each(["call", "handle"] as const)(
  "a guard in %s sees the stored context of a send, and can reject it",
  async (side) => {
    const tenant = new AsyncLocalStorage<string>();
    const check: CallInterceptor["call"] = ({ method }, next) =>
      method === "add" && tenant.getStore() !== "acme" ? Promise.reject(new Error(`not ${tenant.getStore()}`)) : next();
    await using world = new StoredWorld({}, withActors({ interceptors: [carry("tenant", tenant), { [side]: check }] }));
    const { boxes, system } = await world.add();
    const far = entities(system).proxy("far", Box).get("b");
    const errors: unknown[] = [];
    world.onSendFailed = (_, { error }) => errors.push(error);
    for (const name of ["acme", "other", "acme"])
      await tenant.run(name, () => world.run(boxes.get("a"), (storage) => storage.send(far).add()));
    entities((await world.add()).system).proxy("far", Box);
    entities(system).host("far", { actor: Box, handsOverCache: true, store: world.storeOf(system) }, world);
    await world.clock.advance(20_000);
    expect([await world.run(far, (storage) => storage.get("count")), errors]).toMatchObject([
      2,
      [{ message: "not other" }],
    ]);
  },
);
