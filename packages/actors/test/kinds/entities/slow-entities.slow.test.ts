import type { ClusterSettings } from "@rollcall/cluster";
import { withOptions } from "@rollcall/cluster/actors";
import { schedule } from "@rollcall/schedule";
import { describe, expect, it } from "vitest";
import { leaveWithin } from "../../../../cluster/test/sides/leave-within.js";
import { codeOf, countingFrom, MisbehavingWorld, NEVER, neighbours, readAll } from "../../support/misbehaving-world.js";

const [MISBEHAVING, POLITE, THIRD] = neighbours(3) as [string, string, string];
const PATIENT = { timeoutMs: 300_000 };

describe("a shard that has to move to a node that joined", () => {
  it("handles the calls of its other keys while one call takes two minutes, and moves afterwards with all states", async () => {
    await using world = new MisbehavingWorld();
    const first = await world.add();
    const long = withOptions(first.tallies.get(MISBEHAVING), PATIENT).add(120_000);
    const early = world.keepCalling(first.tallies.get(POLITE));
    const second = await world.add(undefined, 0);
    const late = world.keepCalling(second.tallies.get(THIRD));
    await world.clock.advance(70_000);
    expect(second.tallies.ownerOf(POLITE)).toBe(String(first.system.cluster.self));
    expect(JSON.stringify(first.system.cluster.explain().actors)).toContain(
      `waits for add of tally \\"${MISBEHAVING}\\"`,
    );
    expect(world.logged).toEqual([]);
    expect(await world.outcome(long)).toBe(1);
    await world.clock.advance(1_000);
    for (const outcomes of [await early.stop(), await late.stop()]) expect(outcomes).toEqual(countingFrom(1, outcomes));
    expect(await world.outcome(first.tallies.get(MISBEHAVING).host())).toBe("10.0.0.2");
    expect(await world.outcome(first.tallies.get(MISBEHAVING).add())).toBe(2);
  });

  it("gives up a call that no caller waits for after hookTimeoutMs, and an error names key and method", async () => {
    await using world = new MisbehavingWorld({ hookTimeoutMs: 20_000 });
    const { tallies } = await world.add();
    expect(await world.outcome(tallies.get(MISBEHAVING).add(NEVER))).toBe("TIMED_OUT");
    const calling = world.keepCalling(tallies.get(POLITE));
    await world.add(undefined, 25_000);
    expect(world.logged).toMatchObject([{ key: MISBEHAVING, waitedFor: "add", isStateLost: true }]);
    expect(await world.outcome(tallies.get(MISBEHAVING).host())).toBe("10.0.0.2");
    const outcomes = await calling.stop();
    expect(outcomes).toEqual(countingFrom(1, outcomes));
  });

  it("moves although all its keys are in use and each onPassivate takes 3 s", async () => {
    await using world = new MisbehavingWorld();
    world.usual = { passivateMs: 3_000 };
    const first = await world.add();
    const callers = [MISBEHAVING, POLITE].map((key) => world.keepCalling(withOptions(first.tallies.get(key), PATIENT)));
    await world.add(undefined, 40_000);
    expect(await world.outcome(first.tallies.get(MISBEHAVING).host())).toBe("10.0.0.2");
    for (const caller of callers) {
      const outcomes = await caller.stop();
      expect(outcomes).toEqual(countingFrom(1, outcomes));
    }
    world.usual = {};
  });

  it("waits for a stream, and its entity handles calls of the new node meanwhile", async () => {
    await using world = new MisbehavingWorld();
    const first = await world.add();
    const ticks = readAll(first.tallies.get(MISBEHAVING).ticks(20));
    const second = await world.add(undefined, 3_000);
    expect(await world.outcome(second.tallies.get(MISBEHAVING).host())).toBe("10.0.0.1");
    expect(await world.outcome(ticks)).toHaveLength(20);
    await world.clock.advance(1_000);
    expect(await world.outcome(second.tallies.get(MISBEHAVING).host())).toBe("10.0.0.2");
    expect(await world.outcome(second.tallies.get(MISBEHAVING).add())).toBe(21);
    expect(world.logged).toEqual([]);
  });

  it("ends a stream after waitForStreamsMs, and keeps all that the reader was told", async () => {
    await using world = new MisbehavingWorld({ waitForStreamsMs: 10_000 });
    const first = await world.add();
    let told = 0;
    const reading = (async () => {
      for await (told of first.tallies.get(MISBEHAVING).ticks(NEVER));
    })().catch(codeOf);
    const second = await world.add();
    expect(await world.outcome(reading)).toBe("ACTOR_STOPPED");
    expect(told).toBeGreaterThanOrEqual(10);
    expect(told).toBeLessThan(13);
    expect(await world.outcome(second.tallies.get(MISBEHAVING).add())).toBe(told + 1);
  });
});

describe("a node that leaves", () => {
  it("handles the calls of a shard's other keys while one call hangs, and counts the one state that it loses", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    const hanging = withOptions(staying.tallies.get(MISBEHAVING), PATIENT).add(NEVER).catch(codeOf);
    const caller = world.keepCalling(staying.tallies.get(POLITE));
    await world.clock.advance(100);
    await world.clock.settle(leaving.system.shutdown(), 12_000);
    const outcomes = await caller.stop();
    expect(outcomes).toEqual(countingFrom(1, outcomes));
    expect(await world.outcome(hanging)).toBe("NODE_DOWN");
    expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: 1 });
    expect(world.logged).toMatchObject([
      { waitedFor: "add", message: expect.stringContaining("may have lost its state") },
    ]);
  });

  describe.each([
    { graceMs: Infinity, withinMs: 12_000 },
    { graceMs: 20_000, withinMs: 20_000 },
  ])("within $graceMs ms", ({ graceMs, withinMs }) => {
    it.each([1_500, 3_000, NEVER])("hands a shard over although calls of %d ms keep arriving", async (callMs) => {
      await using world = new MisbehavingWorld();
      const [staying, leaving] = [await world.add(), await world.add()];
      const caller = world.keepCalling(staying.tallies.get(POLITE));
      const calls: Promise<number | string>[] = [];
      const traffic = (async () => {
        for (const key of neighbours(25, "slow")) {
          calls.push(withOptions(staying.tallies.get(key), { timeoutMs: 30_000 }).add(callMs).catch(codeOf));
          await world.take(900);
        }
      })();
      await world.clock.advance(100);
      await world.clock.settle(leaveWithin(leaving.system, graceMs), withinMs);
      await world.clock.settle(traffic);
      const outcomes = await caller.stop();
      expect(outcomes).toEqual(countingFrom(1, outcomes));
      const results = await world.clock.settle(Promise.all(calls));
      const { lostStates = 0 } = await leaving.system.terminated;
      expect(lostStates).toBe(results.filter((result) => result === "NODE_DOWN").length);
      if (callMs !== NEVER) expect(new Set(results)).toEqual(new Set([1]));
    });
  });

  it.each([
    { trouble: "hangs", habit: { passivateMs: NEVER }, graceMs: Infinity },
    { trouble: "throws", habit: { failures: NEVER }, graceMs: 25_000 },
  ])("keeps the states of slow neighbours of an onPassivate that $trouble", async ({ habit, graceMs }) => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    world.habits.set(MISBEHAVING, habit);
    await world.outcome(staying.tallies.get(MISBEHAVING).add());
    const left = leaveWithin(leaving.system, graceMs);
    for (const key of neighbours(30, "slow")) {
      void staying.tallies.get(key).add(3_000).catch(codeOf);
      await world.clock.advance(900);
    }
    await world.clock.settle(left);
    expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: 1 });
  });

  it("ends at once with a stepTimeoutMs of 0", async () => {
    const configure = ({ leave }: ClusterSettings) => void Object.assign(leave, { stepTimeoutMs: 0 });
    await using world = new MisbehavingWorld({}, { configure });
    const [staying, leaving] = [await world.add(), await world.add()];
    await world.outcome(staying.tallies.get(POLITE).add());
    const slow = staying.tallies.get(MISBEHAVING).add(NEVER).catch(codeOf);
    await world.clock.advance(50);
    await world.clock.settle(leaving.system.shutdown(), 100);
    expect(await world.outcome(slow)).toBe("NODE_DOWN");
  });

  it("ends in time although hanging hooks reach hookTimeoutMs one after the other", async () => {
    await using world = new MisbehavingWorld({ hookTimeoutMs: 20_000 });
    const [staying, leaving] = [await world.add(), await world.add()];
    world.usual = { activateMs: NEVER };
    for (let key = 0; key < 10; key++) {
      void staying.tallies.get(String(key)).add().catch(codeOf);
      await world.clock.advance(1_500);
    }
    await world.clock.settle(leaving.system.shutdown(), 12_000);
    expect(await leaving.system.terminated).toEqual({ reason: "left" });
  });

  it("keeps all states while their onPassivate hooks queue for a database that responds late", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    const all = Array.from({ length: 200 }, (_, key) => staying.tallies.get(String(key)));
    await world.outcome(Promise.all(all.map((tally) => tally.add())));
    for (const key of all.keys()) world.habits.set(String(key), { passivateMs: 3_000 + 100 * key });
    await world.clock.settle(leaving.system.shutdown());
    world.habits.clear();
    expect(await leaving.system.terminated).toEqual({ reason: "left" });
    expect(new Set(await world.clock.settle(Promise.all(all.map((tally) => tally.add()))))).toEqual(new Set([2]));
  });

  it.each([
    { queue: "of one shard", shards: [0] },
    { queue: "that two shards share", shards: [0, 1] },
  ])("keeps the states of a hanging key's neighbours in a queue $queue", async ({ shards }) => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    const keys = (count: number, prefix: string) => shards.flatMap((shard) => neighbours(count, prefix, shard));
    for (const key of keys(1, "hanging")) void staying.tallies.get(key).add(NEVER).catch(codeOf);
    await world.clock.advance(50);
    const left = leaving.system.shutdown();
    await world.clock.advance(5_500);
    const calls = keys(30, "slow").map((key, at) => withOptions(staying.tallies.get(key), PATIENT).add(700 * (at + 1)));
    expect(new Set(await world.clock.settle(Promise.all(calls)))).toEqual(new Set([1]));
    await world.clock.settle(left);
    expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: shards.length });
  });

  it("waits for the entities that its own calls have started in the last attempt", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    void staying.tallies.get(MISBEHAVING).add(8_000).catch(codeOf);
    await world.clock.advance(50);
    const left = leaving.system.shutdown();
    await world.clock.advance(7_000);
    const own = neighbours(6, "own").map((key) => withOptions(leaving.tallies.get(key), PATIENT));
    const calls = own.map((tally, at) => tally.add(2_000 * (at + 1)));
    await world.clock.settle(Promise.all([left, ...calls]));
    expect(await leaving.system.terminated).toEqual({ reason: "left" });
  });

  it("lets onPassivate call a neighbour in the last attempt", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    world.habits.set(THIRD, { reportsTo: leaving.tallies.get(POLITE) });
    void staying.tallies.get(MISBEHAVING).add(NEVER).catch(codeOf);
    await world.clock.advance(50);
    const left = leaving.system.shutdown();
    await world.clock.advance(5_500);
    void staying.tallies.get(THIRD).add(4_000).catch(codeOf);
    void staying.tallies.get(POLITE).add(1_200).catch(codeOf);
    await world.clock.settle(left);
    world.habits.clear();
    expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: 1 });
    expect(await world.outcome(staying.tallies.get(POLITE).add())).toBe(3);
  });

  it("handles the calls of a hanging key's neighbours while it waits for a job", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    schedule(leaving.system, "report", "* * * * * *", () => world.take(30_000), { stopWithinMs: 40_000 });
    const hanging = withOptions(staying.tallies.get(MISBEHAVING), PATIENT).add(NEVER).catch(codeOf);
    const caller = world.keepCalling(staying.tallies.get(POLITE));
    await world.clock.advance(3_000);
    await world.clock.settle(leaving.system.shutdown());
    const outcomes = await caller.stop();
    expect(outcomes.length).toBeGreaterThan(300);
    expect(outcomes).toEqual(countingFrom(1, outcomes));
    expect(await hanging).toBe("NODE_DOWN");
  });

  it("needs seconds for thousands of entities whose onPassivate takes 400 ms", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    const all = Array.from({ length: 2_000 }, (_, key) => staying.tallies.get(String(key)));
    await world.outcome(Promise.all(all.map((tally) => tally.add())));
    world.usual = { passivateMs: 400 };
    await world.clock.settle(leaving.system.shutdown(), 3_000);
    world.usual = {};
    expect(new Set(await world.clock.settle(Promise.all(all.map((tally) => tally.add()))))).toEqual(new Set([2]));
  });

  it("does not wait for streams", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    const reading = readAll(staying.tallies.get(MISBEHAVING).ticks(NEVER)).catch(codeOf);
    await world.clock.advance(3_500);
    await world.clock.settle(leaving.system.shutdown(), 1_000);
    expect(await world.outcome(reading)).toBe("ACTOR_STOPPED");
    expect(await world.outcome(staying.tallies.get(MISBEHAVING).add())).toBe(4);
  });
});

describe("hooks", () => {
  it("an onActivate that hangs is given up after hookTimeoutMs, and the next instance gets the state", async () => {
    await using world = new MisbehavingWorld({ hookTimeoutMs: 3_000, idleMs: 1_000 });
    const tally = (await world.add()).tallies.get(MISBEHAVING);
    await world.outcome(tally.add());
    await world.clock.advance(2_000);
    world.usual = { activateMs: NEVER };
    await expect(world.clock.settle(tally.add())).rejects.toThrow(/onActivate of .* within hookTimeoutMs, 3000 ms/);
    world.usual = {};
    await world.clock.advance(1_000);
    expect(await world.outcome(tally.add())).toBe(2);
  });

  it("the state that an onPassivate returns after hookTimeoutMs does not replace a newer one", async () => {
    await using world = new MisbehavingWorld({ hookTimeoutMs: 3_000, idleMs: 1_000 });
    const tally = (await world.add()).tallies.get(MISBEHAVING);
    world.usual = { passivateMs: 20_000 };
    await world.outcome(tally.add());
    await world.clock.advance(6_000);
    expect(world.logged).toMatchObject([{ key: MISBEHAVING, waitedFor: "onPassivate or onStop", isStateLost: true }]);
    world.usual = {};
    expect(await world.outcome(Promise.all([tally.add(), tally.add()]))).toEqual([1, 2]);
    await world.clock.advance(30_000);
    expect(await world.outcome(tally.add())).toBe(3);
  });

  it("an entity that stops itself in onActivate fails its calls, and starts at most once a second", async () => {
    await using world = new MisbehavingWorld();
    world.usual = { stopsAtStart: true };
    const [caller] = [await world.add(), await world.add()];
    const calling = world.keepCalling(caller.tallies.get(MISBEHAVING));
    await world.clock.advance(4_500);
    expect(new Set(await calling.stop())).toEqual(new Set(["ACTOR_STOPPED"]));
    await world.clock.advance(10_000);
    expect(world.starts).toHaveLength(5);
  });
});

it("after a burst of busy entities, at most maxLive run again", async () => {
  await using world = new MisbehavingWorld({ maxLive: 10 });
  const { system, tallies } = await world.add();
  await world.outcome(Promise.all(Array.from({ length: 200 }, (_, key) => tallies.get(String(key)).add(1_000))));
  await world.clock.advance(1_000);
  expect(system.cluster.explain().actors?.extensions?.entities).toMatchObject({
    tally: { host: { live: 10, passivated: 190 } },
  });
});
