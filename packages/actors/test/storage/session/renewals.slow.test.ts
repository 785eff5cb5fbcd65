import { keepMajority, timeoutDowning } from "@rollcall/cluster";
import { withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities, rendezvous } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { addMany, Box, hostsOf, keysUpTo, type StoredNode, StoredWorld, storeOf } from "../../support/stored-world.js";

const SPREAD = { placement: rendezvous() };

const requestsOf = ({ store }: StoredWorld) => Object.values(store.requests).reduce((sum, count) => sum + count);

async function timed(world: StoredWorld, act: () => Promise<unknown>): Promise<number> {
  const startedAt = world.clock.now();
  await world.clock.settle(act(), 60_000);
  return world.clock.now() - startedAt;
}

describe("a node that alone has lost the store", () => {
  it("gives its keys, alarms and singleton to the others within 30 s, says so, and takes its share again", async () => {
    await using world = new StoredWorld(SPREAD);
    const nodes = await addMany(world, 3);
    const [victim, healthy] = nodes as [StoredNode, StoredNode];
    const [, one] = nodes.map(({ system }) =>
      system.singleton.host("one", { actor: Box, handsOverCache: true, store: world.storeOf(system) }, "one", world),
    );
    const keys = keysUpTo(30);
    const owned = () => keys.filter((key) => healthy.boxes.ownerOf(key) === `${victim.system.cluster.self}`).length;
    const addToAll = () => world.outcome(Promise.all([one!, ...keys.map(healthy.boxes.get)].map((box) => box.add())));
    const set = (key: string) => world.call(healthy.boxes.get(key), (each) => each.setAlarm("a", world.now + 10_000));
    await world.outcome(Promise.all(keys.map(set)));
    await addToAll();
    const share = owned();
    world.store.cutOff(hostsOf([victim]));
    await world.clock.advance(25_000);
    expect([owned(), await addToAll(), world.fired.length]).toEqual([0, Array(31).fill(2), 30]);
    expect(storeOf(victim).leftToOthers).toEqual(["box", "singleton/one"]);
    expect(world.logged).toContainEqual(
      expect.objectContaining({ message: expect.stringContaining("gives them its keys") }),
    );
    world.store.recover();
    await world.clock.advance(15_000);
    expect([owned(), await addToAll(), storeOf(victim).leftToOthers]).toEqual([share, Array(31).fill(3), []]);
    expect(share).toBeGreaterThan(0);
  });

  it("does so also if no node runs an actor, after a call has failed", async () => {
    await using world = new StoredWorld();
    const [healthy, victim] = (await addMany(world, 2)) as [StoredNode, StoredNode];
    world.store.cutOff(hostsOf([victim]));
    expect(await world.outcome(healthy.boxes.get("a").add())).toBe("STORE_UNAVAILABLE");
    await world.clock.advance(20_000);
    expect(await world.outcome(healthy.boxes.get("a").add())).toBe(1);
  });

  it("does so also if it runs no actor, when an alarm is due", async () => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const [, victim] = (await addMany(world, 2)) as [StoredNode, StoredNode];
    await world.run(victim.boxes.get("a"), (storage) => storage.setAlarm("a", world.now + 600_000));
    await world.clock.advance(60_000);
    world.store.cutOff(hostsOf([victim]));
    await world.clock.advance(570_000);
    expect(world.fired).toMatchObject([{ key: "a", host: "10.0.0.1" }]);
  });

  it.each([
    [8_000, 1_000],
    [5_000, 4_000],
    [6_000, 6_000],
    [5_000, 10_000],
  ])("gives its keys away for good if it loses the store for %i ms, with %i ms in between", async (downMs, upMs) => {
    await using world = new StoredWorld();
    const [healthy, victim] = (await addMany(world, 2)) as [StoredNode, StoredNode];
    await world.outcome(healthy.boxes.get("a").add());
    const owners: (string | undefined)[] = [];
    for (const until = world.clock.now() + 240_000; world.clock.now() < until;) {
      void healthy.boxes
        .get("a")
        .add()
        .catch(() => {});
      world.store.cutOff(hostsOf([victim]));
      await world.clock.advance(downMs);
      world.store.recover();
      await world.clock.advance(upMs);
      if (world.clock.now() > until - 120_000) owners.push(healthy.boxes.ownerOf("a"));
    }
    expect(new Set(owners)).toEqual(new Set([`${healthy.system.cluster.self}`]));
  });

  it("does not keep a shard for a method that hangs", async () => {
    await using world = new StoredWorld();
    const [healthy, victim] = (await addMany(world, 2)) as [StoredNode, StoredNode];
    void world.call(healthy.boxes.get("a"), () => new Promise(() => {})).catch(() => {});
    await world.clock.advance(100);
    world.store.cutOff(hostsOf([victim]));
    await world.clock.advance(25_000);
    expect(await world.outcome(healthy.boxes.get("a").add())).toBe(1);
  });

  it("keeps a type that no other node hosts, and takes one back whose other hosts have left", async () => {
    await using world = new StoredWorld();
    const [healthy, victim] = (await addMany(world, 2)) as [StoredNode, StoredNode];
    entities(victim.system).host(
      "own",
      { actor: Box, handsOverCache: true, store: world.storeOf(victim.system) },
      world,
    );
    await world.outcome(victim.boxes.get("a").add());
    world.store.cutOff(hostsOf([victim]));
    await world.clock.advance(30_000);
    expect([storeOf(victim).leftToOthers, await world.outcome(victim.boxes.get("a").add())]).toEqual([["box"], 2]);
    await world.clock.settle(healthy.system.shutdown());
    await world.clock.advance(2_000);
    expect(storeOf(victim).leftToOthers).toEqual([]);
  });
});

describe("while the store is unavailable for all", () => {
  it.each(["fail", "stall"] as const)("(%s) reads go on for ten minutes, and nothing moves", async (fault) => {
    await using world = new StoredWorld({ ...SPREAD, idleMs: 3_600_000 });
    const nodes = await addMany(world, 4);
    await world.join([await world.start()], nodes[0]!.system);
    world.kill(nodes.pop()!.system);
    await world.clock.advance(5_000);
    const all = (by: number) => world.outcome(Promise.all(keysUpTo(20).map((key) => nodes[0]!.boxes.get(key).add(by))));
    await all(1);
    world.store[fault]();
    for (const afterMs of [0, 500, 500, 500, 10_000, 600_000]) {
      await world.clock.advance(afterMs);
      expect(await all(0)).toEqual(Array(20).fill(1));
    }
    expect(storeOf(nodes[0]!).tenure).toBe("vouched");
    world.store.recover();
    await world.clock.advance(20_000);
    expect([await all(1), world.starts.length]).toEqual([Array(20).fill(2), 20]);
  });
});

describe("reads in an outage go on, and no running actor moves,", () => {
  async function outage(world: StoredWorld) {
    const nodes = await addMany(world, 3);
    const { boxes } = nodes[0] as StoredNode;
    const keys = keysUpTo(40).filter((key) => !boxes.ownerOf(key)?.includes("10.0.0.3"));
    const all = (by: number) => world.outcome(Promise.all(keys.map((key) => boxes.get(key).add(by))));
    const counts = await all(1);
    world.store.fail();
    await world.clock.advance(5_000);
    return { last: (nodes[2] as StoredNode).system, read: () => all(0), counts };
  }

  it("when a node joins, which gets its share afterwards", async () => {
    await using world = new StoredWorld(SPREAD);
    const { counts, read } = await outage(world);
    await world.add();
    await world.clock.advance(30_000);
    expect([await read(), world.starts.length]).toEqual([counts, counts.length]);
    world.store.recover();
    await world.clock.advance(10_000);
    expect(await read()).toEqual(counts);
    expect(world.starts.length).toBeGreaterThan(counts.length);
  });

  it("when another node is killed", async () => {
    await using world = new StoredWorld(SPREAD);
    const { counts, last, read } = await outage(world);
    world.kill(last);
    await world.clock.advance(10_000);
    expect(await read()).toEqual(counts);
  });

  it("when another node falls silent, but only with a strategy that keeps one side", async () => {
    for (const downing of [keepMajority, timeoutDowning]) {
      await using world = new StoredWorld(SPREAD, {
        configure: (settings) => void Object.assign(settings, { downing: downing() }),
      });
      const { counts, last, read } = await outage(world);
      world.powerOff(last);
      await world.clock.advance(30_000);
      expect(await read()).toEqual(downing === keepMajority ? counts : "STORE_UNAVAILABLE");
    }
  });
});

describe("tenure", () => {
  it("costs at most two requests a second with 30 types, and none without a running actor", async () => {
    await using world = new StoredWorld({ idleMs: 200_000 });
    const { system } = await world.add();
    const host = (type: string) =>
      entities(system).host(
        type,
        { actor: Box, handsOverCache: true, store: world.storeOf(system), idleMs: 200_000 },
        world,
      );
    const remind = (type: string) =>
      world.call(host(type).get("a"), (each) => each.setAlarm("a", world.now + 3_000_000));
    await world.outcome(Promise.all(keysUpTo(30).map(remind)));
    const requestsIn = async (ms: number) => {
      const before = requestsOf(world);
      await world.clock.advance(ms);
      return requestsOf(world) - before;
    };
    await world.clock.advance(10_000);
    for (let window = 0; window < 15; window++) expect(await requestsIn(10_000)).toBeLessThanOrEqual(20);
    await world.clock.advance(300_000);
    expect(await requestsIn(2_400_000)).toBe(0);
    await world.clock.advance(200_000);
    expect(world.fired).toHaveLength(30);
  });

  it("delays neither a join nor a leave, and leaves no record behind", async () => {
    await using world = new StoredWorld();
    const first = await world.add();
    const slowest = async (act: () => Promise<unknown>) => {
      let [isOver, longestMs] = [false, 0];
      const calling = (async () => {
        while (!isOver) {
          const startedAt = world.clock.now();
          await first.boxes.get("a").add();
          longestMs = Math.max(longestMs, world.clock.now() - startedAt);
        }
      })();
      await act();
      await world.clock.advance(2_000);
      isOver = true;
      await world.clock.settle(calling);
      return longestMs;
    };
    let second = first;
    const join = async () => {
      second = await world.add();
    };
    expect(await slowest(join)).toBeLessThan(150);
    expect(await slowest(() => world.clock.settle(second.system.shutdown()))).toBeLessThan(150);
    await world.clock.settle(first.system.shutdown());
    const keys = (collection: string) => world.store.connect().keys({ collection, from: "", limit: 9 });
    expect(await world.outcome(Promise.all(["simulated/$/tenures", "simulated/$/slots"].map(keys)))).toEqual([[], []]);
  });

  it("delays the keys of a killed node by less than a second, also if it was the only one", async () => {
    await using world = new StoredWorld();
    const [first, second] = (await addMany(world, 2)) as [StoredNode, StoredNode];
    await world.outcome(first.boxes.get("a").add());
    world.kill(second.system);
    await world.clock.until(() => first.boxes.ownerOf("a") === `${first.system.cluster.self}`);
    expect(await timed(world, () => first.boxes.get("a").add())).toBeLessThan(150);
    world.kill(first.system);
    const next = await world.add();
    expect(await timed(world, () => next.boxes.get("a").add())).toBeLessThan(1_000);
    expect(world.stored("a")).toEqual({ count: 3 });
  });

  it("lets reads stay in memory if the store needs two seconds for each request", async () => {
    await using world = new StoredWorld();
    world.wrap = (store) => ({
      ...store,
      commit: (writes) => sleep(world.clock, 2_000).then(() => store.commit(writes)),
    });
    const [node] = (await addMany(world, 2)) as [StoredNode];
    const box = withOptions(node.boxes.get("a"), { timeoutMs: 30_000 });
    expect(await world.outcome(box.add())).toBe(1);
    for (let read = 0; read < 20; read++) {
      await world.clock.advance(700);
      expect(await timed(world, () => box.add(0))).toBeLessThan(50);
    }
    await world.clock.settle(Promise.all(world.running.map((system) => system.shutdown())));
    await world.clock.advance(2_000);
  });

  it("fails only the keys of a slot whose record is damaged, and names it", async () => {
    await using world = new StoredWorld();
    const store = world.store.connect();
    const ids = Array.from({ length: 512 }, (_, shard) => ({ collection: "simulated/$/slots", key: `box/${shard}` }));
    const records = await world.clock.settle(store.claim(ids));
    const writes = ids.map((id, at) => ({ ...id, version: records[at]!.version, state: "{", alarms: [], shard: 0 }));
    await world.clock.settle(store.commit(writes));
    const { boxes } = await world.add();
    const outcomes = await world.outcome(Promise.all(keysUpTo(20).map((key) => boxes.get(key).add().catch(String))));
    expect(outcomes).toEqual(expect.arrayContaining([1, expect.stringMatching(/"box\/\d+" in simulated\/\$\/slots/)]));
  });
});
