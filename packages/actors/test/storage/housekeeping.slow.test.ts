import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import { type EntityType, entities, workers } from "@rollcall/entities";
import { SimulatedCluster, SimulatedStore } from "@rollcall/testkit";
import { afterEach, describe, expect, it, vi } from "vitest";
import { Ownership, type ShardGroup } from "../../src/sharding/index.js";
import { keysUpTo } from "../support/stored-world.js";
import { aborted } from "../support/worker-world.js";

afterEach(() => void vi.restoreAllMocks());

interface Log {
  readonly stops: Map<string, number>;
  readonly lateMs: number[];
}

class Account extends DistributedActor.with("read", "remind") {
  readonly #key: string;
  readonly #log: Log;

  constructor(key: string, log: Log) {
    super();
    this.#key = key;
    this.#log = log;
  }

  read(): number {
    return this.context.now();
  }

  remind(at: number): void {
    this.context.storage.setAlarm("reminder", at);
  }

  onAlarm(_name: string, { at }: { readonly at: number }): void {
    this.#log.lateMs.push(this.context.now() - at);
  }

  override onStop(): void {
    this.#log.stops.set(this.#key, this.context.now());
  }
}

class World extends SimulatedCluster implements Log {
  readonly stops = new Map<string, number>();
  readonly lateMs: number[] = [];

  constructor() {
    super({ backend: true });
  }

  /** Hosts so many types. @returns a function that finds an account by its number */
  async host(system: ClusterSystem, count: number, spec: { idleMs?: number; store?: Store } = {}) {
    const types = keysUpTo(count).map((type) =>
      entities(system).host(type, { actor: Account, store: true, ...spec }, this),
    );
    await this.clock.settle(system.cluster.joined());
    return (account: number) => (types[account % count] as EntityType<Account>).get(`${account}`);
  }

  all<Result>(count: number, call: (account: number) => Promise<Result>): Promise<Result[]> {
    return this.clock.settle(Promise.all(Array.from({ length: count }, (_, account) => call(account))), 60_000);
  }
}

describe("entities that no call needs", () => {
  it.each([
    { cause: "are idle", keys: 3_000, idleMs: 2_000, maxLiveBytes: 2 ** 30 },
    { cause: "fill the memory", keys: 6_500, idleMs: 120_000, maxLiveBytes: 2 ** 24 },
  ])(
    "stop a few at a time if they $cause, so that no new key waits for them",
    async ({ idleMs, keys, maxLiveBytes }) => {
      await using world = new World();
      const system = await world.start({ configure: ({ actors }) => void Object.assign(actors, { maxLiveBytes }) });
      const accountOf = await world.host(system, 30, { idleMs });
      for (let from = 0; from < keys; from += 500) await world.all(500, (at) => accountOf(from + at).read());
      const stopsDuring = async (account: number) => {
        const before = world.stops.size;
        await accountOf(account).read();
        return world.stops.size - before;
      };
      const calls: Promise<number>[] = [];
      while (calls.length < 1_500) {
        calls.push(stopsDuring(keys + calls.length));
        await world.clock.advance(2);
      }
      const stops = await world.clock.settle(Promise.all(calls));
      expect(world.stops.size).toBeGreaterThan(500);
      expect(Math.max(...stops)).toBeLessThan(200);
    },
  );

  it("stop between idleMs and one and a half times idleMs after their last call, also if it meets the stops", async () => {
    await using world = new World();
    const accountOf = await world.host(await world.start(), 1, { idleMs: 8_000 });
    const calledAt = await world.all(1_000, (account) => accountOf(account).read());
    await world.clock.until(() => world.stops.size > 100, 12_000);
    const running = calledAt.map((_, account) => account).filter((account) => !world.stops.has(`${account}`));
    for (const account of running.slice(0, 50)) calledAt[account] = await world.clock.settle(accountOf(account).read());
    await world.clock.advance(15_000);
    const idleMs = calledAt.map((at, account) => (world.stops.get(`${account}`) ?? Infinity) - at);
    expect(Math.min(...idleMs)).toBeGreaterThanOrEqual(8_000);
    expect(Math.max(...idleMs)).toBeLessThanOrEqual(12_000);
  });
});

describe("the alarms of a node that leaves", () => {
  const TRIP_MS = 80;

  async function latestInTrips(types: number, wrap = (store: Store) => store): Promise<number> {
    await using world = new World();
    const database = new SimulatedStore({ clock: world.clock, lagMs: () => TRIP_MS });
    const [staying, leaving] = [await world.start(), await world.start()];
    const accountOf = await world.host(staying, types, { store: wrap(database.connect()) });
    await world.host(leaving, types, { store: wrap(database.connect()) });
    await world.clock.advance(10_000);
    const at = world.clock.wallTime() + 8_000;
    await world.all(4 * types, (account) => accountOf(account).remind(at));
    await world.clock.advance(at - 500 - world.clock.wallTime());
    await world.clock.settle(leaving.shutdown());
    await world.clock.until(() => world.lateMs.length === 4 * types, 30_000);
    return Math.max(...world.lateMs) / TRIP_MS;
  }

  it.each([1, 30, 100])("are at most ten round trips late with %i types", async (types) => {
    expect(await latestInTrips(types)).toBeLessThanOrEqual(10);
  });

  it("are listed one type at a time after a shared request has failed, so that one slow type delays no other", async () => {
    let attempts = 0;
    const dueOfAll = () => Promise.reject(new Error(`attempt ${++attempts} was too slow`));
    expect(await latestInTrips(30, (store) => ({ ...store, dueOfAll }))).toBeLessThan(45);
    expect(attempts).toBe(2);
  });

  it("are listed one type at a time by a store without dueOfAll", async () => {
    const inFlight = new Map<Store, number>();
    let most = 0;
    const wrap = (store: Store): Store => ({
      ...store,
      due(query, request) {
        const count = (change: number) => inFlight.set(store, (inFlight.get(store) ?? 0) + change);
        most = Math.max(most, ...count(1).values());
        return store.due(query, request).finally(() => void count(-1));
      },
    });
    expect(await latestInTrips(30, wrap)).toBeGreaterThan(10);
    expect(most).toBe(1);
  });
});

it("a type with many alarms lists them with one request each time", async () => {
  await using world = new World();
  const accountOf = await world.host(await world.start(), 1);
  const from = world.clock.wallTime();
  await world.all(700, (account) => accountOf(account).remind(from + 100 * account));
  await world.clock.advance(10_000);
  const before = world.store.requests.due;
  await world.clock.advance(50_000);
  expect(world.store.requests.due - before).toBe(10);
});

describe("a type of stored workers", () => {
  const LOCKS = { collection: "simulated/$/slots", from: "", limit: 2_000 };

  class Idle extends DistributedActor.with() {
    async run(signal: AbortSignal): Promise<void> {
      await aborted(signal);
    }
  }

  it("keeps its locks once keys are added often, so that an add waits for none", async () => {
    await using world = new World();
    const type = workers(await world.start()).host("idle", { actor: Idle, store: true });
    await world.clock.settle(type.add("first"));
    await world.clock.advance(100_000);
    for (const key of keysUpTo(8)) await world.clock.settle(type.add(key));
    await world.clock.advance(100_000);
    expect(await world.clock.settle(world.store.connect().keys(LOCKS))).toHaveLength(1_024);
  });

  it("keeps an object and a lock only for the shards that have keys, and lists its keys with few calls", async () => {
    await using world = new World();
    const hosted = vi.spyOn(Ownership.prototype, "host");
    const system = await world.start();
    const type = workers(system).host("idle", { actor: Idle, store: true });
    const group = hosted.mock.results[0]?.value as ShardGroup;
    const used = async () => {
      await world.clock.advance(100_000);
      return {
        objects: new Set(group.shards).size,
        locks: (await world.clock.settle(world.store.connect().keys(LOCKS))).length,
      };
    };
    await world.clock.settle(Promise.all([type.add("a"), type.add("b")]));
    expect(await used()).toEqual({ objects: 3, locks: 2 });

    const delivered = vi.spyOn(group, "deliver");
    expect((await world.clock.settle(Array.fromAsync(type.keys()))).sort()).toEqual(["a", "b"]);
    expect(delivered.mock.calls.length).toBeLessThanOrEqual(3);
    await world.clock.settle(type.remove("a"));
    expect(await used()).toEqual({ objects: 2, locks: 1 });
    expect(await world.clock.settle(Promise.all([type.has("a"), type.has("b"), type.add("a")]))).toEqual([
      false,
      true,
      true,
    ]);
  });
});
