import { DistributedActor } from "@rollcall/cluster/actors";
import { type EntityType, entities, workers } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { afterEach, expect, it, vi } from "vitest";
import { Ownership, type ShardGroup } from "../../src/sharding/index.js";
import { keysUpTo } from "../support/stored-world.js";

afterEach(() => void vi.restoreAllMocks());

class Counter extends DistributedActor.with("add", "fence") {
  add(): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }

  fence(): number {
    return this.context.fence;
  }
}

/** Shows the slots of its nodes, and the messages about them. */
class World extends SimulatedCluster {
  readonly #hosted = vi.spyOn(Ownership.prototype, "host");
  readonly #received = vi.spyOn(Ownership.prototype, "receive");

  constructor() {
    super({ backend: true });
  }

  /** The highest number of slot objects that a running node has for a type. */
  get shards(): number {
    const groups = this.#hosted.mock.results.map(({ value }) => value as ShardGroup);
    return Math.max(...groups.map(({ isStopped, shards }) => (isStopped ? 0 : new Set(shards).size)));
  }

  get messages() {
    return this.#received.mock.calls.map(([, , messages]) => messages.map(([, message]) => message));
  }

  async add(settleMs = 5_000) {
    const system = await this.start();
    const counters = entities(system).host("counter", { actor: Counter, store: true, idleMs: 20_000 });
    await this.clock.advance(settleMs);
    return { system, counters };
  }

  callAll(counters: EntityType<Counter>, keys: number, method: "add" | "fence" = "add"): Promise<number[]> {
    return this.clock.settle(Promise.all(keysUpTo(keys).map((key) => counters.get(key)[method]())));
  }
}

it("an unused type has one slot for each host, and moves with a few messages", async () => {
  await using world = new World();
  const [{ system }] = [await world.add(), await world.add(), await world.add()];
  await world.clock.settle(system.shutdown());
  await world.clock.advance(40_000);
  // The shards that a node has got at different times have different fences.
  expect(world.shards).toBeLessThanOrEqual(4);
  expect(world.messages.flat().length).toBeLessThan(80);
});

it("twelve nodes that begin to host a type together do not split it into single shards", async () => {
  await using world = new World();
  for (const _ of keysUpTo(12)) await world.start();
  await world.clock.advance(8_000);
  for (const system of world.running) entities(system).host("counter", { actor: Counter, store: true });
  await world.clock.advance(2_000);
  expect(world.shards).toBeLessThan(200);
});

it("shards share again when their entities have stopped, and keep their values and the order of their fences", async () => {
  await using world = new World();
  const { counters } = await world.add();
  let last = await world.callAll(counters, 300, "fence");
  for (const [round, end] of (["shutdown", "kill", "shutdown"] as const).entries()) {
    const { system } = await world.add();
    const moves = keysUpTo(300).map((key) => counters.ownerOf(key) === String(system.cluster.self));
    const checkFences = async () => {
      const fences = await world.callAll(counters, 300, "fence");
      expect(fences.map((fence, at) => Math.sign(fence - (last[at] as number)))).toEqual(moves.map(Number));
      last = fences;
    };
    await checkFences();
    expect(new Set(await world.callAll(counters, 300))).toEqual(new Set([round + 1]));
    expect(world.shards).toBeGreaterThan(100);
    await world.clock.advance(60_000);
    expect(world.shards).toBeLessThan(10);
    if (end === "kill") world.kill(system);
    else await world.clock.settle(system.shutdown());
    await world.clock.advance(5_000);
    await checkFences();
  }
});

it("the first call of a shard does not wait for a member that is silent", async () => {
  await using world = new World();
  const [{ counters, system }, silent] = [await world.add(), await world.add(), await world.add()];
  await world.callAll(counters, 20);
  const unused = keysUpTo(60).slice(20);
  const own = unused.filter((key) => counters.ownerOf(key) === String(system.cluster.self));
  world.pause(silent.system, 4_000);
  const began = world.clock.now();
  await world.clock.settle(Promise.all(own.map((key) => counters.get(key).add())));
  expect([own.length > 0, world.clock.now() - began < 500]).toEqual([true, true]);
});

it("shards with entities move a few at a time", async () => {
  await using world = new World();
  await world.callAll((await world.add()).counters, 300);
  await world.add();
  const singles = world.messages.map((batch) => batch.filter((each) => each.kind === "claim" && !each.shards).length);
  expect(singles.reduce((sum, each) => sum + each)).toBeGreaterThan(90);
  expect(Math.max(...singles)).toBeLessThanOrEqual(6);
});

it("thirty types lock only the shards that they use", async () => {
  await using world = new World();
  const { system } = await world.add();
  const types = keysUpTo(30).map((name) => entities(system).host(name, { actor: Counter, store: true }));
  for (const key of keysUpTo(40)) await world.clock.settle(Promise.all(types.map((type) => type.get(key).add())));
  await world.clock.advance(5_000);
  const query = { collection: "simulated/$/slots", from: "", limit: 2_000 };
  const { length } = await world.clock.settle(world.store.connect().keys(query));
  expect([length > 1_000, length <= 1_200]).toEqual([true, true]);
});

it("a fixed number of workers has slots only for those workers", async () => {
  class Worker extends DistributedActor {
    run(signal: AbortSignal): Promise<void> {
      return new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
    }
  }
  await using world = new World();
  workers(await world.start()).host("worker", { actor: Worker, count: 8 });
  await world.clock.advance(40_000);
  expect(world.shards).toBe(9);
});
