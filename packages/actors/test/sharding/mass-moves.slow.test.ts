import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { actorsOf } from "@rollcall/cluster/internal";
import { sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import { type EntityType, entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { afterEach, expect, it, vi } from "vitest";
import { Ownership, type ShardGroup } from "../../src/sharding/index.js";
import { keysUpTo } from "../support/stored-world.js";

afterEach(() => void vi.restoreAllMocks());

class Counter extends DistributedActor.with("add") {
  readonly #key: string;
  readonly #stopped: string[];

  constructor(key: string, stopped: string[]) {
    super();
    this.#key = key;
    this.#stopped = stopped;
  }

  add(): void {
    this.context.storage.set("count", (this.context.storage.get<number>("count") ?? 0) + 1);
  }

  override onStop(): void {
    this.#stopped.push(this.#key);
  }
}

/** Counts the work of its nodes. */
class World extends SimulatedCluster {
  readonly stopped: string[] = [];
  readonly received = vi.spyOn(Ownership.prototype, "receive");
  readonly #hosted = vi.spyOn(Ownership.prototype, "host");
  lockRequests = 0;
  renewalMs = 0;

  constructor() {
    super({ backend: true });
  }

  get claims() {
    const batches = this.received.mock.calls.filter(([, type]) => type !== "(trial)");
    return batches.flatMap(([, , messages]) => messages.flatMap(([, each]) => (each.kind === "claim" ? each : [])));
  }

  async add(count = 1, settleMs = 5_000) {
    const system = await this.start();
    const store = this.#metered(this.storeOf(system));
    const types = keysUpTo(count).map((name) => entities(system).host(name, { actor: Counter, store }, this.stopped));
    const groups = this.#hosted.mock.results.slice(-count).map(({ value }) => value as ShardGroup);
    await this.clock.advance(settleMs);
    return { system, types, groups, counters: types[0] as EntityType<Counter>, group: groups[0] as ShardGroup };
  }

  async use(types: readonly EntityType<Counter>[], keys: number): Promise<void> {
    await this.clock.settle(Promise.all(types.flatMap((type) => keysUpTo(keys).map((key) => type.get(key).add()))));
    this.received.mockClear();
  }

  /** Each start and each stop of an actor takes this long, one after the other. */
  slowDown(system: ClusterSystem, stepMs: number): void {
    const { turns } = actorsOf(system).node;
    let freeAt = 0;
    turns.tryStep = () => false;
    turns.step = async () => {
      freeAt = Math.max(freeAt, this.clock.now()) + stepMs;
      await sleep(this.clock, freeAt - this.clock.now());
    };
  }

  /** The highest number of shards that are stopping together during a time. */
  async mostStopping(groups: readonly ShardGroup[], forMs: number): Promise<number> {
    let most = 0;
    for (let left = forMs; left > 0; left -= 50) {
      await this.clock.advance(50);
      const stopping = groups.flatMap(({ shards }) => shards.filter(({ machine }) => machine.phase === "stopping"));
      most = Math.max(most, stopping.length);
    }
    return most;
  }

  #metered(store: Store): Store {
    const commit: Store["commit"] = async (writes, request) => {
      if (writes[0]?.collection.endsWith("/slots")) this.lockRequests++;
      if (writes[0]?.collection.endsWith("/tenures")) await sleep(this.clock, this.renewalMs);
      return await store.commit(writes, request);
    };
    return { ...store, commit };
  }
}

it("a leaving node gives up hundreds of shards with stored entities in a few messages", async () => {
  await using world = new World();
  const [{ system, types }] = [await world.add(), await world.add()];
  await world.use(types, 600);
  await world.clock.settle(system.shutdown());
  expect(world.stopped.length).toBeGreaterThan(200);
  expect(world.received.mock.calls.flatMap(([, , messages]) => messages).length).toBeLessThan(30);
});

it("a call does not wait for the other shards of a busy node that leaves", async () => {
  await using world = new World();
  const [{ system, types }, { counters }] = [await world.add(), await world.add()];
  await world.use(types, 1_000);
  const keys = keysUpTo(1_000).filter((key) => counters.ownerOf(key) === String(system.cluster.self));
  world.slowDown(system, 10);
  const leaving = system.shutdown();
  await world.clock.advance(2_200);
  const before = world.stopped.length;
  const running = keys.filter((key) => !world.stopped.includes(key)).slice(0, 5);
  await world.clock.settle(Promise.all(running.map((key) => counters.get(key).add())));
  expect(running).toHaveLength(5);
  expect(world.stopped.length - before).toBeLessThan(30);
  await world.clock.settle(leaving);
});

it("a busy node stops the shards that no node claims one after the other", async () => {
  await using world = new World();
  const { groups, system, types } = await world.add();
  await world.use(types, 200);
  world.slowDown(system, 5);
  const leaving = system.shutdown();
  expect(await world.mostStopping(groups, 3_000)).toBe(1);
  await world.clock.settle(leaving);
});

it("stopping shards do not pile up while the renewal of a leaving node is late", async () => {
  await using world = new World();
  const [{ group, groups, system, types }] = [await world.add(), await world.add()];
  await world.use(types, 600);
  const keep = vi.spyOn(group, "keep");
  world.slowDown(system, 5);
  world.renewalMs = 1_500;
  const leaving = system.shutdown();
  expect(await world.mostStopping(groups, 2_200)).toBeLessThanOrEqual(2);
  expect(keep).not.toHaveBeenCalled();
  world.renewalMs = 0;
  await world.clock.settle(leaving);
});

it("a busy node does not keep a shard whose entities only wait for their turn to stop", async () => {
  await using world = new World();
  const { group, system, types } = await world.add();
  await world.use(types, 40);
  const keep = vi.spyOn(group, "keep");
  world.slowDown(system, 100);
  await world.add();
  expect([world.stopped.length > 10, keep.mock.calls.length]).toEqual([true, 0]);
});

it("thirty types share the limit of the shards that move at once", async () => {
  await using world = new World();
  const { groups, system, types } = await world.add(30);
  await world.use(types, 20);
  world.slowDown(system, 3);
  await world.add(30, 0);
  expect(await world.mostStopping(groups, 3_000)).toBeLessThan(100);
  expect(world.stopped.length).toBeGreaterThan(200);
});

it("shards that run ask a new member that does not respond ever less often", async () => {
  await using world = new World();
  await world.add();
  world.received.mockClear().mockImplementation(() => {});
  entities(await world.start()).proxy("k0", Counter);
  await world.clock.advance(10_000);
  expect(world.claims.length).toBeGreaterThan(3);
  expect(world.claims.length).toBeLessThan(10);
  world.received.mockRestore();
});

it("a late member does not make a node review each shard that it runs", async () => {
  await using world = new World();
  const [{ group, types }, late] = [await world.add(), await world.add(), await world.add()];
  await world.use(types, 600);
  const review = vi.spyOn(group, "reviewShards");
  const obey = vi.spyOn(group, "obey");
  world.pause(late.system, 2_000);
  await world.clock.advance(4_000);
  expect(obey).toHaveBeenCalled();
  expect(review.mock.calls.flatMap(([shards]) => shards).length).toBeLessThan(50);
});

it("each of several types locks ahead when it uses many of its shards", async () => {
  await using world = new World();
  const { types } = await world.add(3);
  for (const key of keysUpTo(400)) await world.clock.settle(Promise.all(types.map((type) => type.get(key).add())));
  expect(world.lockRequests).toBeLessThan(200);
});
