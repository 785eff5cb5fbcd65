import { sleep } from "@rollcall/core";
import type { Store, StoreRequest } from "@rollcall/core/store";
import { rendezvous } from "@rollcall/entities";
import { expect, it } from "vitest";
import { codeOf } from "../../support/misbehaving-world.js";
import { addMany, keysUpTo, type StoredNode, StoredWorld, storeOf } from "../../support/stored-world.js";

const TRIP_MS = 750;

/** A request takes effect in the middle of its round trip. */
class DistantWorld extends StoredWorld {
  /** By the number of the node, from 0. */
  tripMs = (_node: number) => TRIP_MS;
  #nodes = 0;

  override wrap: StoredWorld["wrap"] = (store) => {
    const node = this.#nodes++;
    const delayed =
      <Input, Result>(send: (input: Input, request?: StoreRequest) => Promise<Result>) =>
      async (input: Input, request?: StoreRequest) => {
        const travel = () => sleep(this.clock, this.tripMs(node) / 2, request?.signal);
        await travel();
        // biome-ignore lint/nursery/noMisusedPromises: `finally` waits for the promise that its callback returns
        return await send(input, request).finally(travel);
      };
    const { claim, commit, peek, read } = store as Required<Store>;
    return { ...store, claim: delayed(claim), commit: delayed(commit), peek: delayed(peek), read: delayed(read) };
  };

  /** The round trips that a write takes, to a quarter. */
  async trips({ boxes }: StoredNode, key: string, afterMs = 0): Promise<number> {
    await sleep(this.clock, afterMs);
    const begunAt = this.clock.now();
    await boxes.get(key).add();
    return Math.round((4 * (this.clock.now() - begunAt)) / TRIP_MS) / 4;
  }

  /** Starts nodes that run these keys. From four keys on, a node locks all of its shards. */
  async serving(count: number, keys: readonly string[]): Promise<[StoredNode, ...StoredNode[]]> {
    const { tripMs } = this;
    this.tripMs = () => 0;
    const nodes = (await addMany(this, count)) as [StoredNode];
    await this.outcome(Promise.all(keys.map((key) => nodes[0].boxes.get(key).add())));
    await this.clock.advance(1_000);
    this.tripMs = tripMs;
    await this.clock.advance(4_000);
    return nodes;
  }
}

it("a write takes one round trip, and the first write of a new or a stored key two", async () => {
  await using world = new DistantWorld();
  const [node] = await world.serving(1, keysUpTo(5));
  await world.plant("stored", world.recordOf("k0")?.state ?? null);
  const trips = (key: string) => world.outcome(world.trips(node, key));
  expect([await trips("k0"), await trips("new"), await trips("stored")]).toEqual([1, 2, 2]);
});

it("the first write in a shard that is not locked takes three round trips", async () => {
  await using world = new DistantWorld();
  const [node] = await world.serving(1, ["k0"]);
  expect(await world.outcome(world.trips(node, "new"))).toBe(3);
});

it("a write and a load do not wait for the request of another key", async () => {
  await using world = new DistantWorld();
  const [node] = await world.serving(1, keysUpTo(5));
  await world.outcome(world.trips(node, "first"));
  const trips = (...keys: string[]) =>
    world.outcome(Promise.all(keys.map((key, at) => world.trips(node, key, 200 * at))));
  expect(await trips("k0", "k1")).toEqual([1, 1]);
  expect(await trips("a", "b")).toEqual([2, 2]);
  expect(await trips("c", "d", "e", "f", "g", "h")).toEqual([2, 2, 2, 2, 2, 2]);
});

it.each([
  { previous: "as far from the store", oldMs: TRIP_MS },
  { previous: "further from the store", oldMs: 2 * TRIP_MS },
  { previous: "near the store", oldMs: 0 },
])("a key that has just moved takes three round trips if its last owner is $previous", async ({ oldMs }) => {
  await using world = new DistantWorld();
  world.tripMs = (node) => (node === 0 ? oldMs : TRIP_MS);
  const [old] = await world.serving(1, ["moved"]);
  const stopped = new Promise((resolve) => {
    world.onStop = resolve;
  });
  const trips = stopped.then(() => world.trips(old, "moved"));
  await world.add();
  expect(await world.outcome(trips)).toBe(3);
  expect(world.stored("moved")).toEqual({ count: 2 });
});

it.each([
  { slow: "all nodes", isSlow: () => true },
  { slow: "an old node", isSlow: (node: number) => node === 1 },
  { slow: "a new node", isSlow: (node: number) => node === 2 },
])("a deploy fails no call if a round trip takes 750 ms for $slow", async ({ isSlow }) => {
  await using world = new DistantWorld({ placement: rendezvous() });
  world.tripMs = (node) => (isSlow(node) ? TRIP_MS : 0);
  const [caller, old] = await world.serving(2, keysUpTo(60));
  const failures = keysUpTo(400).map((_, at) => world.trips(caller, `k${at % 60}`, 50 * at).then(() => [], codeOf));
  await world.add();
  await world.clock.advance(8_000);
  await world.clock.settle((old as StoredNode).system.shutdown());
  expect((await world.clock.settle(Promise.all(failures))).flat()).toEqual([]);
});

it("a host that joins after it has checked a slow store begins its tenure before it gets keys", async () => {
  await using world = new DistantWorld();
  const [old] = await world.serving(1, ["moved"]);
  const system = await world.start({
    configure(settings) {
      settings.leadership.minimumMembers = 2;
    },
  });
  world.host(system);
  await world.clock.advance(4_000);
  const trips = new Promise((resolve) => {
    world.onStop = resolve;
  }).then(() => world.trips(old, "moved"));
  await world.join([system], old.system);
  expect(await world.outcome(trips)).toBe(3);
});

it.each([2, 3, 14])("the first calls to %i new hosts load their keys once, although shards move", async (count) => {
  await using world = new DistantWorld({ placement: rendezvous() }, { latencyMs: [5, 50] });
  // The other hosts are ready for keys while the first host is still loading them.
  world.tripMs = (node) => (node === 0 ? 500 : 100) + 100 * world.random();
  const [first, ...others] = (await world.form(count)) as [StoredNode["system"]];
  const boxes = world.host(first);
  await world.clock.advance(5_000);
  for (const system of others) world.host(system);
  const keys = keysUpTo(12);
  expect(await world.outcome(Promise.all(keys.map((key) => boxes.get(key).add())))).toEqual(keys.map(() => 1));
  expect(world.starts.toSorted()).toEqual(keys.toSorted());
});

it("a move waits for a key that loads for a call, and then takes place", async () => {
  await using world = new DistantWorld();
  world.tripMs = (node) => (node === 0 ? TRIP_MS : 0);
  const [old] = await world.serving(1, ["k0"]);
  const hostOfKey = () => world.call(old.boxes.get("new"), (_, { id }) => id.node.host);
  const first = hostOfKey();
  await world.add();
  await world.clock.advance(2_000);
  expect([await world.outcome(first), await world.outcome(hostOfKey())]).toEqual(["10.0.0.1", "10.0.0.2"]);
});

it("64 callers share their commits on a near store", async () => {
  await using world = new DistantWorld();
  world.tripMs = () => 4;
  const [node] = await world.serving(1, keysUpTo(64));
  const before = storeOf(node).commits;
  const callers = keysUpTo(64).map(async (key, at) => {
    for (let call = 0; call < 20; call++) await world.trips(node, key, at / 64);
  });
  await world.outcome(Promise.all(callers));
  expect((64 * 20) / (storeOf(node).commits - before)).toBeGreaterThan(16);
});

it("a store that works on one commit at a time rarely gets a second one", async () => {
  await using world = new StoredWorld();
  const queued: number[] = [];
  let freeAt = 0;
  world.wrap = (store) => ({
    ...store,
    async commit(writes, request) {
      if (writes[0]?.collection !== "simulated/box") return await store.commit(writes, request);
      const now = world.clock.now();
      queued.push(Math.ceil(Math.max(0, freeAt - now) / 200));
      freeAt = Math.max(freeAt, now) + 200;
      await sleep(world.clock, freeAt - now);
      return await store.commit(writes, request);
    },
  });
  const { boxes } = await world.add();
  const calls = keysUpTo(300).map((key, at) => sleep(world.clock, 70 * at).then(() => boxes.get(key).add()));
  await world.clock.settle(Promise.all(calls));
  expect(Math.max(...queued)).toBeLessThanOrEqual(1);
  expect(queued.filter(Boolean).length).toBeLessThan(queued.length / 4);
});
