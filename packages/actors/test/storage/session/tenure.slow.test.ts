import { keepMajority, leaseMajority, timeoutDowning } from "@rollcall/cluster";
import { isSafeToRepeat, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import { entities, rendezvous } from "@rollcall/entities";
import { topic } from "@rollcall/topics";
import { describe, expect, it } from "vitest";
import { codeOf } from "../../support/misbehaving-world.js";
import {
  addMany,
  addStranger,
  Box,
  hostsOf,
  keysUpTo,
  type StoredNode,
  StoredWorld,
} from "../../support/stored-world.js";

const STRATEGIES = { timeoutDowning, keepMajority, leaseMajority };
const SPREAD = { placement: rendezvous() };

/** Lets some nodes write and read each key five times a second, and checks each read against the confirmed writes. */
async function contend(world: StoredWorld, nodes: readonly StoredNode[], keys: readonly string[], forMs: number) {
  const confirmed = new Map<string, number>();
  const stale: string[] = [];
  const writes: { key: string; by: number; at: number }[] = [];
  const startedAt = world.clock.now();
  const use = async ({ boxes }: StoredNode, by: number, key: string, step: number) => {
    const least = confirmed.get(key) ?? 0;
    const count = await boxes.get(key).add(step);
    if (count < least + step) stale.push(`${key} is ${count} on node ${by}, after ${least}`);
    confirmed.set(key, Math.max(count, confirmed.get(key) ?? 0));
    if (step > 0) writes.push({ key, by, at: world.clock.now() - startedAt });
  };
  for (let round = 0; world.clock.now() < startedAt + forMs; round++) {
    for (const [by, node] of nodes.entries()) {
      if (!world.isRunning(node.system)) continue;
      // The last node mostly reads, because a write would tell it that it is out of date.
      const step = by < nodes.length - 1 || round % 25 === 24 ? 1 : 0;
      for (const key of keys) use(node, by, key, step).catch(codeOf);
    }
    await world.clock.advance(200);
  }
  const writersOf = (key: string, after: number) => [
    ...new Set(writes.filter((write) => write.key === key && write.at > after).map(({ by }) => by)),
  ];
  return { stale, writes, writersOf };
}

describe("in a partition", () => {
  const cases = [
    ["timeoutDowning", 2, 1],
    ["timeoutDowning", 2, 2],
    ["timeoutDowning", 9, 4],
    ["keepMajority", 2, 1],
    ["leaseMajority", 2, 1],
  ] as const;

  it.each(cases)("with %s and %i against %i nodes, no read is stale, and one side writes each key", async (...args) => {
    const [strategy, left, right] = args;
    await using world = new StoredWorld(SPREAD, {
      leases: true,
      configure(settings) {
        settings.downing = STRATEGIES[strategy]();
      },
    });
    const nodes = await addMany(world, left + right);
    const keys = keysUpTo(20);
    const callers = [nodes[0], nodes.at(-1)] as StoredNode[];
    await contend(world, callers, keys, 1_000);
    world.network.partition(hostsOf(nodes.slice(0, left)), hostsOf(nodes.slice(left)));
    const { stale, writersOf, writes } = await contend(world, callers, keys, 45_000);
    expect(stale).toEqual([]);
    for (const key of keys) {
      expect(writersOf(key, 15_000), key).toEqual([left > right ? 0 : expect.any(Number)]);
      // The second caller writes every 5 s.
      const [by] = writersOf(key, 15_000);
      const isEarly = (write: (typeof writes)[0]) => write.key === key && write.at > 14_000 && write.at < 15_500;
      expect(
        writes.some((write) => isEarly(write) && write.by === by),
        key,
      ).toBe(true);
    }
  });

  it("a store without peek gives the same guarantee", async () => {
    await using world = new StoredWorld(SPREAD);
    world.wrap = ({ claim, commit, due, keys }): Store => ({ name: "earlier", claim, commit, due, keys });
    const nodes = await addMany(world, 5);
    const callers = [nodes[0], nodes[4]] as StoredNode[];
    await contend(world, callers, keysUpTo(20), 1_000);
    world.network.partition(hostsOf(nodes.slice(0, 3)), hostsOf(nodes.slice(3)));
    const { stale, writersOf } = await contend(world, callers, keysUpTo(20), 30_000);
    expect([stale, keysUpTo(20).flatMap((key) => writersOf(key, 15_000))]).toEqual([[], Array(20).fill(0)]);
    expect(world.store.requests.peek).toBe(0);
  });

  it("a node that has lost both the others and the store stops reading, although it is its whole cluster", async () => {
    await using world = new StoredWorld(SPREAD);
    const nodes = await addMany(world, 3);
    const callers = [nodes[0], nodes[2]] as StoredNode[];
    await contend(world, callers, keysUpTo(20), 1_000);
    world.network.partition(hostsOf(nodes.slice(0, 2)), hostsOf(nodes.slice(2)));
    world.store.cutOff(hostsOf(nodes.slice(2)));
    const { stale, writersOf } = await contend(world, callers, keysUpTo(20), 40_000);
    expect([stale, keysUpTo(20).flatMap((key) => writersOf(key, 15_000))]).toEqual([[], Array(20).fill(0)]);
  });

  it("a side that loses the store long after the partition stops reading, too", async () => {
    await using world = new StoredWorld();
    const [other, , owner] = (await addMany(world, 3)) as [StoredNode, StoredNode, StoredNode];
    await world.outcome(owner.boxes.get("a").add());
    world.network.partition(["10.0.0.1", "10.0.0.2"], ["10.0.0.3"]);
    await world.clock.advance(60_000);
    world.store.cutOff(hostsOf([owner]));
    expect(await world.outcome(other.boxes.get("a").add())).toBe(2);
    expect(await world.outcome(owner.boxes.get("a").add(0))).toBe("STORE_UNAVAILABLE");
  });

  it("an alarm with a slow handler runs once, although both sides own its key", async () => {
    await using world = new StoredWorld(SPREAD);
    world.onAlarm = () => sleep(world.clock, 3_000);
    const nodes = await addMany(world, 4);
    const set = (key: string) =>
      world.call((nodes[0] as StoredNode).boxes.get(key), (storage) => storage.setAlarm("a", world.now + 40_000));
    await world.outcome(Promise.all(keysUpTo(20).map(set)));
    world.network.partition(hostsOf(nodes.slice(0, 2)), hostsOf(nodes.slice(2)));
    await world.clock.advance(120_000);
    expect(world.fired.map(({ key }) => key).sort()).toEqual(keysUpTo(20).sort());
  });

  it("an idle side fires the alarm that the other one has set just before its end", async () => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const nodes = await addMany(world, 2);
    const [left, right] = nodes as [StoredNode, StoredNode];
    // With many types, the turn of each one to look for alarms is rare.
    for (const type of keysUpTo(20))
      entities(left.system).host(type, { actor: Box, handsOverCache: true, store: world.storeOf(left.system) }, world);
    world.network.partition(...nodes.map((node) => hostsOf([node])));
    await world.clock.advance(30_000);
    await world.run(right.boxes.get("a"), (storage) => storage.setAlarm("a", world.now + 20_000));
    const restarted = await world.restart(right.system);
    world.network.heal();
    await world.join([restarted], left.system);
    await world.clock.advance(180_000);
    expect(world.fired).toMatchObject([{ key: "a", host: "10.0.0.1" }]);
  });

  it("a singleton runs on the larger side only", async () => {
    await using world = new StoredWorld();
    const nodes = await addMany(world, 3);
    const refs = nodes.map(({ system }) =>
      system.singleton.host("one", { actor: Box, handsOverCache: true, store: world.storeOf(system) }, "one", world),
    );
    await world.outcome(refs[0]!.add());
    world.network.partition(hostsOf(nodes.slice(0, 1)), hostsOf(nodes.slice(1)));
    await world.clock.advance(15_000);
    expect([await world.outcome(refs[2]!.add()), await world.outcome(refs[0]!.add(0))]).toEqual([2, "TIMED_OUT"]);
    await world.clock.advance(60_000);
    expect(world.starts).toEqual(["one", "one"]);
  });
});

describe("a node that wakes from a pause in which another cluster has taken its key", () => {
  /** The node stands still in the middle of a method, which then does `act`. */
  async function afterPause(world: StoredWorld, owner: StoredNode, act: Parameters<StoredWorld["call"]>[1]) {
    const other = await addStranger(world);
    await world.outcome(owner.boxes.get("a").add());
    const call = world.call(withOptions(owner.boxes.get("a"), { timeoutMs: 60_000 }), async (storage, context) => {
      world.pause(owner.system, 5_000);
      await sleep(context.clock, 10);
      return await act(storage, context);
    });
    const outcome = call.catch(codeOf);
    await world.clock.advance(100);
    expect(await world.outcome(other.boxes.get("a").add())).toBe(2);
    return await world.clock.settle(outcome);
  }

  it("returns no result", async () => {
    await using world = new StoredWorld();
    expect(await afterPause(world, await world.add(), (storage) => storage.get("count"))).toBe("NOT_CONFIRMED");
  });

  it("passes on no error", async () => {
    await using world = new StoredWorld();
    const refuse = () => Promise.reject(new Error("insufficient funds"));
    expect(await afterPause(world, await world.add(), refuse)).toBe("NOT_CONFIRMED");
  });

  it("sends no call and no message", async () => {
    await using world = new StoredWorld();
    const owner = await world.add();
    const news = topic<number>(owner.system, "news");
    const sent: unknown[] = [];
    await afterPause(world, owner, async () => {
      for (const send of [() => news.publish(1), () => owner.boxes.get("b").add()])
        sent.push(await send().catch(codeOf));
    });
    expect([sent, world.stored("b")]).toEqual([["NOT_CONFIRMED", "NOT_CONFIRMED"], undefined]);
  });

  it("sends nothing from a timer of its clock", async () => {
    await using world = new StoredWorld();
    const [owner, other] = [await world.add(), await addStranger(world)];
    await world.run(owner.boxes.get("a"), (storage, { clock }) => {
      // biome-ignore lint/nursery/noMisusedPromises: the clock of an actor takes asynchronous callbacks
      clock.schedule(1_000, async () => await owner.boxes.get("copy").add(storage.get<number>("count") ?? 100));
    });
    world.pause(owner.system, 5_000);
    expect(await world.outcome(other.boxes.get("a").add())).toBe(1);
    await world.clock.advance(10_000);
    expect(world.stored("copy")).toBeUndefined();
  });

  it("yields no value of a stream", async () => {
    await using world = new StoredWorld();
    const [owner, other] = [await world.add(), await addStranger(world)];
    await world.outcome(owner.boxes.get("a").add());
    let seen: number[] = [];
    const follow = async () => {
      for await (const count of withOptions(owner.boxes.get("a"), { timeoutMs: 60_000 }).follow()) seen.push(count);
    };
    const ended = follow().catch(codeOf);
    await world.clock.advance(1_050);
    world.pause(owner.system, 5_000);
    expect([seen.at(-1), await world.outcome(other.boxes.get("a").add())]).toEqual([1, 2]);
    seen = [];
    expect([await world.clock.settle(ended), seen]).toEqual([expect.any(String), []]);
  });

  it("begins no handler of an alarm that the other one has deleted", async () => {
    await using world = new StoredWorld();
    const [owner, other] = [await world.add(), await addStranger(world)];
    await world.run(owner.boxes.get("a"), (storage) => storage.setAlarm("charge", world.now + 2_000));
    // Too short for the node to keep quiet afterwards.
    world.pause(owner.system, 1_990);
    expect(await world.run(other.boxes.get("a"), (storage) => storage.deleteAlarm("charge"))).toBe(true);
    await world.clock.advance(20_000);
    expect(world.fired).toEqual([]);
  });
});

describe("a second cluster on the same store", () => {
  it("gets a key from one of the same size, which keeps its others and gets that one back afterwards", async () => {
    await using world = new StoredWorld();
    const [first, second] = [await world.add(), await addStranger(world)];
    await world.outcome(Promise.all(["a", "b"].map((key) => first.boxes.get(key).add())));
    expect(await world.outcome(second.boxes.get("a").add())).toBe(2);
    await world.clock.advance(10_000);
    const error = await world.clock.settle(
      first.boxes
        .get("a")
        .add(0)
        .catch((error: unknown) => error),
    );
    expect([isSafeToRepeat(error), String(error)]).toEqual([true, expect.stringContaining("10.0.0.2")]);
    expect([await world.outcome(first.boxes.get("b").add(0)), world.starts.toSorted()]).toEqual([1, ["a", "a", "b"]]);
    expect(world.logged).toContainEqual(
      expect.objectContaining({ message: expect.stringContaining("second cluster") }),
    );
    await world.clock.settle(second.system.shutdown());
    await world.clock.advance(2_000);
    expect(await world.outcome(first.boxes.get("a").add(0))).toBe(2);
  });

  it("gets a key of a larger one when that has not run it for a minute", async () => {
    await using world = new StoredWorld({ idleMs: 5_000 });
    const [first] = (await addMany(world, 2)) as [StoredNode];
    const second = await addStranger(world);
    await world.outcome(first.boxes.get("a").add());
    expect(await world.outcome(second.boxes.get("a").add())).toBe("STORE_UNAVAILABLE");
    await contend(world, [first], ["busy"], 70_000);
    expect(await world.outcome(second.boxes.get("a").add())).toBe(2);
  });

  it("that gets no calls takes neither keys for their alarms, nor a singleton", async () => {
    await using world = new StoredWorld();
    world.onAlarm = (storage) => storage.setAlarm("tick", world.now + 3_000);
    const hostOne = ({ system }: StoredNode) =>
      system.singleton.host("one", { actor: Box, handsOverCache: true, store: world.storeOf(system) }, "one", world);
    const blue = await world.add();
    await world.outcome(hostOne(blue).add());
    await world.run(blue.boxes.get("a"), (storage) => storage.setAlarm("tick", world.now));
    hostOne(await addStranger(world));
    await world.clock.advance(60_000);
    expect([world.starts, world.fired.length > 15]).toEqual([["one", "a"], true]);
  });

  it("gets a key whose method hangs", async () => {
    await using world = new StoredWorld();
    const [first, second] = [await world.add(), await addStranger(world)];
    void world.call(first.boxes.get("a"), () => new Promise(() => {})).catch(codeOf);
    await world.clock.advance(100);
    const { writes } = await contend(world, [second, second], ["a"], 10_000);
    expect(writes).not.toEqual([]);
  });

  it("has its alarms fired by the first one after it has ended", async () => {
    await using world = new StoredWorld();
    const [first, second] = [await world.add(), await addStranger(world)];
    await world.run(second.boxes.get("a"), (storage) => storage.setAlarm("late", world.now + 30_000));
    world.kill(second.system);
    await world.outcome(first.boxes.get("b").add());
    await world.clock.advance(32_000);
    expect(world.fired).toMatchObject([{ key: "a", host: "10.0.0.1" }]);
  });
});

it("a timer that outlives its actor sends on, unless it has read the storage, which is logged", async () => {
  await using world = new StoredWorld({ idleMs: 1_000 });
  const { boxes } = await world.add();
  await world.run(boxes.get("a"), (storage, { clock }) => {
    storage.set("count", 7);
    clock.schedule(10_000, () => void boxes.get("unrelated").add());
    clock.schedule(10_000, () => void boxes.get("copy").add(storage.get("count")));
  });
  await world.clock.advance(11_000);
  expect([world.stored("unrelated"), world.stored("copy")]).toEqual([{ count: 1 }, undefined]);
  expect(world.logged).toMatchObject([{ actor: "$entity.box.a", message: expect.stringContaining("onStop") }]);
});
