import { noDowning } from "@rollcall/cluster";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { countingFrom, MisbehavingWorld, Money, NEVER, neighbours, readAll } from "../support/misbehaving-world.js";

const [MISBEHAVING, POLITE] = neighbours(2) as [string, string];

describe("states in planned moves", () => {
  it("a node that cannot read one state fails only the calls of that key, and hands the state on", async () => {
    await using world = new MisbehavingWorld();
    world.habits.set(MISBEHAVING, { carries: new Map([["price", [new Money()]]]) });
    const { tallies } = await world.add();
    const add = (key: string) => world.outcome(tallies.get(key).add());
    expect([await add(MISBEHAVING), await add(POLITE)]).toEqual([1, 1]);
    const lacking = await world.add([], 3_000);
    expect([await add(MISBEHAVING), await add(POLITE)]).toEqual(["UNDECODABLE", 2]);
    const types = { setting: "settings.actors.types" };
    expect(world.logged).toMatchObject([
      types,
      types,
      { key: MISBEHAVING, states: 1, err: { message: expect.stringContaining("money") } },
    ]);
    await world.clock.settle(lacking.system.shutdown());
    expect([await add(MISBEHAVING), await add(POLITE)]).toEqual([2, 3]);
  });

  it("a state that is nested more deeply than a message may be moves like any other", async () => {
    await using world = new MisbehavingWorld();
    world.usual = { carries: Array.from({ length: 400 }).reduce((before) => ({ before }), {}) };
    const { tallies } = await world.add();
    await world.outcome(tallies.get(MISBEHAVING).add());
    await world.add(undefined, 3_000);
    expect(await world.outcome(Promise.all([tallies.get(MISBEHAVING).host(), tallies.get(MISBEHAVING).add()]))).toEqual(
      ["10.0.0.2", 2],
    );
  });

  it("a shard with a state that cannot be sent stays, and handles the calls of the node that should own it", async () => {
    await using world = new MisbehavingWorld();
    world.habits.set(MISBEHAVING, { carries: () => {} });
    const first = await world.add();
    await world.outcome(first.tallies.get(MISBEHAVING).add());
    const second = await world.add();
    expect(await world.outcome(Promise.all([MISBEHAVING, POLITE].map((key) => second.tallies.get(key).add())))).toEqual(
      [2, 1],
    );
    await world.clock.settle(first.system.shutdown());
    expect(await first.system.terminated).toEqual({ reason: "left", lostStates: 1 });
    expect(await world.outcome(second.tallies.get(POLITE).add())).toBe(2);
  });

  it.each(["a node joins", "its node leaves"])("an onPassivate that fails is tried again when %s", async (why) => {
    await using world = new MisbehavingWorld();
    const [caller, owner] = [await world.add(), await world.add()];
    world.habits.set(MISBEHAVING, { failures: 5 });
    const calling = world.keepCalling(caller.tallies.get(MISBEHAVING));
    await world.clock.advance(500);
    if (why === "a node joins") await world.add(undefined, 10_000);
    else await world.clock.settle(owner.system.shutdown());
    const outcomes = await calling.stop();
    expect(outcomes).toEqual(countingFrom(1, outcomes));
    expect(await world.outcome(caller.tallies.get(MISBEHAVING).host())).not.toBe("10.0.0.2");
    expect(world.logged).toMatchObject([
      { key: MISBEHAVING, message: "onPassivate of an entity failed, and is tried again" },
    ]);
  });

  it("an idle entity whose onPassivate fails keeps its state, and is given up after hookTimeoutMs", async () => {
    await using world = new MisbehavingWorld({ idleMs: 1_000, hookTimeoutMs: 20_000 });
    world.usual = { failures: NEVER };
    const tally = (await world.add()).tallies.get(MISBEHAVING);
    await world.outcome(tally.add());
    await world.clock.advance(10_000);
    expect(await world.outcome(tally.add())).toBe(2);
    await world.clock.advance(40_000);
    expect(world.logged.at(-1)).toMatchObject({ message: "an actor failed while it stopped" });
    expect(await world.outcome(tally.add())).toBe(1);
    world.usual = {};
  });

  it.each([
    [5_000, { reason: "left" }],
    [30_000, { reason: "left", lostStates: 50 }],
  ])("a node that leaves while the only other member is busy for %d ms ends with %j", async (busyMs, termination) => {
    await using world = new MisbehavingWorld(
      {},
      { configure: (settings) => void Object.assign(settings, { downing: noDowning() }) },
    );
    const [busy, leaving] = [await world.add(), await world.add()];
    const all = Array.from({ length: 50 }, (_, key) => busy.tallies.get(String(key)));
    await world.outcome(Promise.all(all.map((tally) => tally.add())));
    world.pause(busy.system, busyMs);
    await world.clock.settle(leaving.system.shutdown());
    expect(await leaving.system.terminated).toEqual(termination);
    await world.clock.advance(busyMs);
    if ("lostStates" in termination) expect(world.logged).toContainEqual(expect.objectContaining({ states: 50 }));
    else expect(new Set(await world.clock.settle(Promise.all(all.map((tally) => tally.add()))))).toEqual(new Set([2]));
  });

  it("the last node says how many states end with it", async () => {
    await using world = new MisbehavingWorld();
    const { system, tallies } = await world.add();
    await world.outcome(Promise.all(["a", "b", "c"].map((key) => tallies.get(key).add())));
    await world.clock.settle(system.shutdown());
    expect(await system.terminated).toEqual({ reason: "left", lostStates: 3 });
  });

  it("a node that stops hosting a type hands its entities over, and can host it again", async () => {
    await using world = new MisbehavingWorld();
    const [first, second] = [await world.add(), await world.add()];
    const calling = world.keepCalling(second.tallies.get(POLITE));
    await world.clock.advance(500);
    const stopped = entities(second.system).stop("tally");
    expect(() => world.host(second.system)).toThrow(/Await stop\(\) first/);
    await world.clock.settle(stopped);
    expect(await world.outcome(second.tallies.get(POLITE).host())).toBe("10.0.0.1");
    await world.clock.settle(entities(first.system).stop("tally"));
    world.host(second.system);
    await world.clock.advance(1_000);
    const outcomes = await calling.stop();
    expect(outcomes).toEqual(countingFrom(1, outcomes));
    expect(world.logged).toEqual([]);
  });
});

describe("the keys of a type", () => {
  it("has() and keys() find entities that run or have a state, on other nodes too, and start none", async () => {
    await using world = new MisbehavingWorld({ idleMs: 1_000 });
    const [{ tallies }] = [await world.add(), await world.add()];
    // Long keys of one shard need several responses.
    const long = neighbours(15, "日".repeat(330));
    const keys = [...Array.from({ length: 300 }, (_, at) => `ключ ${at}`), ...long];
    await world.outcome(Promise.all(keys.map((key) => tallies.get(key).add())));
    await world.clock.advance(3_000);
    await world.outcome(tallies.get("running").add());
    world.starts.length = 0;
    const asked = ["running", "ключ 7", "unknown"].map((key) => tallies.has(key));
    expect(await world.outcome(Promise.all(asked))).toEqual([true, true, false]);
    const listed = readAll(tallies.keys());
    await world.add(undefined, 0);
    expect([...(await world.outcome(listed))].sort()).toEqual([...keys, "running"].sort());
    expect(world.starts).toEqual([]);
  });

  it("keys() fails if no node hosts the type, and does not end as if there were none", async () => {
    await using world = new MisbehavingWorld();
    const { system, tallies } = await world.add();
    await world.clock.settle(entities(system).stop("tally"));
    expect(await world.outcome(readAll(tallies.keys()))).toBe("TIMED_OUT");
  });

  it("a state is deleted after expireMs, and a move does not start that time again", async () => {
    await using world = new MisbehavingWorld({ idleMs: 1_000, expireMs: 60_000 });
    const { tallies } = await world.add();
    await world.outcome(Promise.all([MISBEHAVING, POLITE].map((key) => tallies.get(key).add())));
    await world.clock.advance(40_000);
    const { system } = await world.add(undefined, 5_000);
    expect(await world.outcome(tallies.get(POLITE).add())).toBe(2);
    await world.clock.advance(20_000);
    expect(system.cluster.explain().actors?.extensions?.entities).toMatchObject({ tally: { host: { passivated: 1 } } });
    expect(await world.outcome(Promise.all([MISBEHAVING, POLITE].map((key) => tallies.get(key).add())))).toEqual([
      1, 3,
    ]);
  });
});
