import { readFileSync } from "node:fs";
import type { ClusterSystem } from "@rollcall/cluster";
import { DiscoveryError, sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { schedule } from "../src/index.js";
import { eachSecond } from "./support/job-world.js";
import { StoredJobWorld } from "./support/stored-job-world.js";

const WAITS = "a scheduled job does not run until it can use its store";
const FIXTURE = readFileSync(new URL("fixtures/job-record-1.json", import.meta.url), "utf8");

/** Two nodes whose job finds a state in the store. */
async function startWith(world: StoredJobWorld, state: string): Promise<void> {
  const nodes = [await world.start(), await world.start()];
  await world.put(state);
  for (const node of nodes) world.host(node);
}

describe("while its store is away, a job", () => {
  it.each(["fail", "stall"] as const)("does not run, says so once, and catches up afterwards (%s)", async (fault) => {
    await using world = new StoredJobWorld("*/10 * * * * *");
    const [, other] = (await world.startHosts(2)) as [ClusterSystem, ClusterSystem];
    await world.advanceTo("08:00:15");
    world.store[fault]();
    await world.advanceTo("08:00:55");
    expect(world.times).toEqual(["08:00:10"]);
    expect(world.explained).toMatchObject({
      lastRun: "2027-06-01T08:00:10.000Z",
      here: { storeProblem: expect.stringContaining("simulated") },
    });
    const additional = world.clock.settle(Promise.resolve(world.schedules.get(other)?.runNow()));
    await expect(additional).rejects.toThrow(/cannot use its store/);
    await expect(additional).rejects.toMatchObject({ code: "REMOTE_ERROR", remote: { code: "STORE_UNAVAILABLE" } });
    world.store.recover();
    await world.advanceTo("08:01:15");
    expect(world.times).toEqual(eachSecond("08:00:10", "08:01:10", 10));
    expect(world.explained?.here).not.toHaveProperty("storeProblem");
    expect(world.said).toEqual([WAITS]);
  });

  it("tries often enough to run within two seconds of the store's return", async () => {
    await using world = new StoredJobWorld("* * * * * *");
    await world.startHosts(2);
    for (let outage = 0; outage < 8; outage++) {
      world.store.fail();
      await world.clock.advance(15_000);
      const before = world.times.length;
      world.store.recover();
      await world.clock.advance(2_000);
      expect(world.times.length).toBeGreaterThan(before);
    }
  });

  it.each([
    ["runs it if the store is back within lateMs", "08:01:03", "skip", ["08:01:00"], []],
    ["reports it as missed if the store is back later", "08:01:40", "skip", [], ["a scheduled job was missed"]],
    ["runs it later with run-once", "08:01:40", "run-once", ["08:01:00"], ["a scheduled job was missed"]],
  ] as const)("whose claim of a time got no response %s", async (_, backAt, missed, times, said) => {
    await using world = new StoredJobWorld("* * * * *", { lateMs: 10_000, missed });
    await world.startHosts(2);
    await world.advanceTo("08:00:30");
    world.store.onWrite = () => world.store.loseResponses(1);
    await world.advanceTo(backAt);
    world.store.onWrite = undefined;
    world.store.recover();
    await world.advanceTo("08:01:59");
    expect(world.times).toEqual(times);
    expect(world.said).toEqual([WAITS, ...said]);
    expect(JSON.parse(world.state ?? "")).toMatchObject({ runs: [], again: [] });
  });
});

describe("a job does not run, and says why, with a store that", () => {
  it.each<[string, Partial<Store>, RegExp]>([
    ["hangs", { claim: () => new Promise(() => {}) }, /4000 ms|4 s/],
    ["returns no records", { claim: async () => [] }, /claim has to return/],
    ["confirms with something else", { commit: async () => [true as never] }, /commit has to return/],
    ["fences each commit", { commit: async () => ["fenced"] }, /fences each commit/],
  ])("%s", async (_, broken, problem) => {
    await using world = new StoredJobWorld("*/10 * * * * *");
    world.wrap = ({ claim, commit, due, keys }) => ({ name: "own", claim, commit, due, keys, ...broken });
    await world.startHosts(2);
    await world.advanceTo("08:01:00");
    expect(world.times).toEqual([]);
    expect(world.explained?.here?.storeProblem).toMatch(problem);
    expect(world.said).toEqual([WAITS]);
  });
});

describe("the stored state of a job", () => {
  it("is read in format 1", async () => {
    await using world = new StoredJobWorld("* * * * *");
    world.work = () => new Promise(() => {});
    await startWith(world, FIXTURE);
    await world.advanceTo("08:00:30");
    expect(world.times).toEqual(["07:57:00"]);
    expect(world.explained?.lastResult).toMatchObject({ outcome: "lost", failures: 3 });
    expect(Object.keys(JSON.parse(world.state ?? ""))).toEqual(Object.keys(JSON.parse(FIXTURE)));
  });

  it.each([
    ["{", /is not JSON/],
    ["null", /fields of format 1/],
    [FIXTURE.replace("1811836620000", '"soon"'), /fields of format 1/],
    ['{"format":2}', /format 2 of a later release/],
  ])("is never overwritten if it is unreadable, and the job goes on when it is mended (%#)", async (state, problem) => {
    await using world = new StoredJobWorld("* * * * *");
    await startWith(world, state);
    await world.advanceTo("08:01:10");
    expect([world.state, world.times, world.said]).toEqual([state, [], [WAITS]]);
    expect(world.explained?.here?.storeProblem).toMatch(problem);
    await world.put(FIXTURE);
    await world.advanceTo("08:01:20");
    expect(world.times).toContain("08:01:00");
  });

  it("does not stop the job if a wrong clock has written it", async () => {
    await using world = new StoredJobWorld("* * * * *");
    await startWith(world, JSON.stringify({ ...JSON.parse(FIXTURE), after: Date.UTC(2040), runs: [], again: [] }));
    await world.advanceTo("08:02:10");
    expect(world.times).toEqual(["08:01:00", "08:02:00"]);
  });

  it("keeps a run of another side for an hour, after which the job reports it as lost", async () => {
    await using world = new StoredJobWorld("* * * * *");
    await world.startHosts(2);
    await world.advanceTo("08:00:30");
    const runs = ["07:00", "07:30"]
      .map((time) => Date.parse(`2027-06-01T${time}Z`))
      .map((at) => ({ at, by: "other", since: at }));
    await world.put(JSON.stringify({ ...JSON.parse(world.state ?? ""), runs }));
    await world.advanceTo("08:01:10");
    expect(world.explained?.totals).toEqual({ succeeded: 1, failed: 0, lost: 1 });
    expect(JSON.parse(world.state ?? "").runs).toEqual(runs.slice(1));
  });
});

it("a connection string is refused as the store of a job, and not shown", async () => {
  await using world = new StoredJobWorld("* * * * *");
  const system = await world.start();
  expect(() => schedule(system, "job", "* * * * *", () => {}, { store: "postgres://u:p@db" as never })).toThrow(
    "schedule job: store is invalid; it has to be a Store, such as postgresStore({ … }), or true.",
  );
});

it.for([
  { fault: "suspension", guarantee: "at-most-once", runs: 1 },
  { fault: "suspension", guarantee: "at-least-once", runs: 2 },
  { fault: "lost store", guarantee: "at-most-once", runs: 1 },
  { fault: "lost store", guarantee: "at-least-once", runs: 2 },
] as const)("an $guarantee run that a $fault aborts begins $runs times", async ({ fault, guarantee, runs }) => {
  await using world = new SimulatedCluster({ backend: true });
  const begun: { host: string; signal: AbortSignal }[] = [];
  while (world.running.length < (fault === "suspension" ? 1 : 2)) {
    const system = await world.start();
    const run = async ({ signal }: { signal: AbortSignal }) => {
      begun.push({ host: system.cluster.self.host, signal });
      await sleep(world.clock, 60_000, signal);
      signal.throwIfAborted();
    };
    schedule(system, "billing", "1 0 * * *", run, { store: true, timezone: "UTC", guarantee });
  }
  await world.clock.advance(65_000);
  const database = [world.store, world.leases, world.registry];
  if (fault === "suspension") for (const part of database) part.fail();
  else world.store.cutOff(begun.map(({ host }) => host));
  await world.clock.advance(25_000);
  for (const part of database) part.recover();
  await world.clock.advance(90_000);
  expect([begun.length, begun[0]?.signal.aborted]).toEqual([runs, true]);
});

it("an at-most-once time that a leaving node could not claim runs once, although its next node crashes", async () => {
  await using world = new SimulatedCluster({ seed: 1, backend: true });
  let [runs, leaving] = [0, undefined as ClusterSystem | undefined];
  for (const system of [await world.start(), await world.start(), await world.start()]) {
    const store = world.storeOf(system);
    const commit: Store["commit"] = async (writes, request) => {
      const isClaim = world.clock.now() >= 60_000 && writes.some(({ collection }) => collection.endsWith("/job"));
      if (!isClaim || (leaving ?? system) !== system) return await store.commit(writes, request);
      if (leaving === undefined) world.clock.schedule(1, () => system.shutdown());
      leaving = system;
      throw new DiscoveryError("UNAVAILABLE", "the connection is closed");
    };
    const bill = async () => {
      if (++runs === 1) world.kill(system);
      await sleep(world.clockOf(system), 1_000);
    };
    schedule(system, "billing", "1 0 * * *", bill, {
      store: { ...store, commit },
      timezone: "UTC",
      guarantee: "at-most-once",
    });
  }
  await world.clock.advance(120_000);
  expect([leaving !== undefined, runs]).toEqual([true, 1]);
});
