import { readFileSync } from "node:fs";
import { withOptions } from "@rollcall/cluster/actors";
import { defaultSettings } from "@rollcall/cluster/internal";
import { describe, expect, it } from "vitest";
import { leaveWithin } from "../../../cluster/test/sides/leave-within.js";
import * as moments from "../../src/kernel/extensions/leave-moments.js";
import { codeOf, countingFrom, MisbehavingWorld, NEVER, neighbours } from "../support/misbehaving-world.js";

const PATIENT = { timeoutMs: 300_000 };
const [SLOW, POLITE] = neighbours(2) as [string, string];
const CALLS_MS = [0, 300, 2_600, 3_600, 5_900, 6_300, 9_700, 10_300];
const HOOKS_MS = [0, 600, 3_900, 4_300, 7_000];

/** Leaves while one call is in progress. A neighbour is called all the time. @returns whether the slow key keeps its state */
async function keepsState(withinMs: number, reentrant: boolean, callMs: number, passivateMs: number) {
  await using world = new MisbehavingWorld({ reentrant });
  const [staying, leaving] = [await world.add(), await world.add()];
  const slow = withOptions(staying.tallies.get(SLOW), PATIENT);
  const caller = world.keepCalling(withOptions(staying.tallies.get(POLITE), PATIENT));
  await world.outcome(slow.add());
  world.habits.set(SLOW, { passivateMs });
  const call = slow.add(callMs).catch(codeOf);
  await world.clock.advance(10);
  await world.clock.settle(leaveWithin(leaving.system, withinMs), Math.min(withinMs, 20_000));
  world.habits.clear();
  const outcomes = await caller.stop();
  expect(outcomes).toEqual(countingFrom(1, outcomes));
  await world.clock.settle(call);
  const isKept = (await world.outcome(slow.add())) === 3;
  expect(await leaving.system.terminated).toEqual({ reason: "left", ...(!isKept && { lostStates: 1 }) });
  await world.clock.advance(20_000);
  return isKept;
}

describe.for([false, true])("with reentrant: %s", (reentrant) => {
  it.for([
    { withinMs: 2_300, enoughMs: 1_900 },
    { withinMs: 8_800, enoughMs: 7_400 },
    { withinMs: Infinity, enoughMs: 9_900 },
  ])("a leave within $withinMs ms that keeps a state also keeps it with shorter work", async (limits) => {
    const grid: { callMs: number; hookMs: number; isKept: boolean }[] = [];
    for (const callMs of CALLS_MS)
      for (const hookMs of HOOKS_MS)
        grid.push({ callMs, hookMs, isKept: await keepsState(limits.withinMs, reentrant, callMs, hookMs) });
    const lost = grid.filter(({ isKept }) => !isKept);
    const hasLongerKept = (short: (typeof grid)[0]) =>
      grid.some(({ callMs, hookMs, isKept }) => isKept && callMs >= short.callMs && hookMs >= short.hookMs);
    expect(lost.filter(hasLongerKept)).toEqual([]);
    // A reentrant actor serves beside its slow call, and stops at the next check of the move.
    const enoughMs = limits.enoughMs - (reentrant ? 500 : 0);
    expect(lost.filter(({ callMs, hookMs }) => callMs + hookMs <= enoughMs)).toEqual([]);
    expect(lost).not.toEqual([]);
  });
});

describe("a node that leaves", () => {
  it("hands a reentrant entity over although its own calls to that entity always overlap", async () => {
    await using world = new MisbehavingWorld({ reentrant: true });
    const [staying, leaving] = [await world.add(), await world.add()];
    const calls: Promise<unknown>[] = [];
    const callForEver = async () => {
      for (; world.running.includes(leaving.system) && calls.length < 100; await world.take(200))
        calls.push(leaving.tallies.get(SLOW).add(1_000).catch(codeOf));
    };
    const calling = callForEver();
    await world.clock.advance(2_000);
    await world.clock.settle(leaving.system.shutdown(), 5_000);
    await world.clock.settle(calling.then(() => Promise.all(calls)));
    expect(await leaving.system.terminated).toEqual({ reason: "left" });
    expect(await world.outcome(staying.tallies.get(SLOW).add())).toBeGreaterThan(15);
  });

  it("starts no hanging key again when the time is up, which would cost the idle keys their states", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    await world.outcome(staying.tallies.get(POLITE).add());
    for (const key of [...neighbours(2, "hanging"), ...neighbours(2, "hanging")])
      void withOptions(leaving.tallies.get(key), PATIENT).add(NEVER).catch(codeOf);
    await world.clock.advance(50);
    await world.clock.settle(leaveWithin(leaving.system, 5_000), 5_000);
    expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: 2 });
    expect(await world.outcome(staying.tallies.get(POLITE).add())).toBe(2);
  });

  it("stops to repeat a failing onPassivate in time for the other states of the shard", async () => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = [await world.add(), await world.add()];
    await world.outcome(Promise.all([SLOW, POLITE].map((key) => staying.tallies.get(key).add())));
    world.habits.set(SLOW, { failures: NEVER });
    await world.clock.settle(leaveWithin(leaving.system, 2_300), 2_300);
    world.habits.clear();
    expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: 1 });
    expect(await world.outcome(staying.tallies.get(POLITE).add())).toBe(2);
  });

  it("does not wait longer for failing hooks because it gives other failing entities up", async () => {
    await using world = new MisbehavingWorld({ placement: undefined });
    const [staying, leaving] = [await world.add(), await world.add()];
    const keys = Array.from({ length: 3_000 }, (_, at) => `key-${at}`);
    const hosts = await world.outcome(Promise.all(keys.map((key) => staying.tallies.get(key).host())));
    const moving = keys.filter((_, at) => hosts[at] === leaving.system.cluster.self.host);
    for (const key of moving.slice(0, 60)) world.habits.set(key, { failures: NEVER });
    const callers = moving.slice(60, 160).map((key) => world.keepCalling(staying.tallies.get(key)));
    const since = world.clock.now();
    await world.clock.settle(leaving.system.shutdown(), 130_000);
    const tookMs = world.clock.now() - since;
    world.habits.clear();
    for (const caller of callers) await caller.stop();
    expect(tookMs).toBeLessThan(8_000);
    expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: 60 });
  });

  it("ends a handover that still makes progress after 120 s, and loses only the states of working keys", async () => {
    await using world = new MisbehavingWorld({ hookTimeoutMs: 120_000 });
    const [staying, leaving] = [await world.add(), await world.add()];
    const keys = neighbours(50);
    await world.outcome(Promise.all(keys.map((key) => staying.tallies.get(key).add())));
    for (const [at, key] of keys.entries()) world.habits.set(key, { passivateMs: 3_000 * (at + 1) });
    await world.clock.settle(leaving.system.shutdown(), 120_000);
    world.habits.clear();
    expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: 11 });
    await world.clock.advance(40_000);
  });
});

it("the manual prints the moments of a leave", () => {
  const page = readFileSync(new URL("../../../../docs/production/deploys.md", import.meta.url), "utf8");
  const handover = (part: moments.LeavePart) =>
    moments.handoverMoments({ ...part, stepMs: defaultSettings().leave.stepTimeoutMs, progressAt: 0, latest: 120_000 });
  const rows: Record<string, (part: moments.LeavePart) => number> = {
    "tasks are aborted": moments.tasksEnd,
    "the node leaves although a member is silent": (part) => moments.stayEnds(part, true),
    "shards close": (part) => handover(part).shardsClose,
    "the time is up": (part) => handover(part).timeIsUp,
  };
  for (const [name, moment] of Object.entries(rows)) {
    const cells = [5_000, 20_000, Infinity].map((deadline) => `${moment({ start: 0, deadline }) / 1_000} s`);
    expect(page).toContain(`| ${name} | ${cells.join(" | ")} |`);
  }
});
