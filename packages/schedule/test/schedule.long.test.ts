import type { ClusterSystem } from "@rollcall/cluster";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { schedule } from "../src/index.js";
import { eachSecond, JobWorld } from "./support/job-world.js";

describe("a schedule", () => {
  it.each([
    ["Europe/Berlin", "30 2 * * *", "2027-03-28T00:55Z", ["01:00:00"]],
    ["Europe/Berlin", "30 2 * * *", "2027-10-31T00:29Z", ["00:30:00"]],
    ["America/New_York", "0,30 * * * *", "2027-11-07T05:25Z", ["05:30:00", "06:00:00", "06:30:00"]],
  ])(
    "runs once in the cluster when the clocks change in %s: %s from %s",
    async (timezone, expression, from, wanted) => {
      await using world = new JobWorld(expression, { timezone }, { startsAt: new Date(from) });
      await world.startHosts(2);
      await world.clock.advance(66 * 60_000);
      expect(world.times).toEqual(wanted);
    },
  );

  it("stops at the end of its block with await using, and its name is then free", async () => {
    await using world = new JobWorld("* * * * * *");
    const [system] = (await world.startHosts(2)) as [ClusterSystem];
    let runs = 0;
    const use = async () => {
      await using _job = schedule(system, "report", "* * * * * *", () => void runs++);
      await sleep(world.clock, 5_000);
    };
    for (const _ of [1, 2]) await world.clock.settle(use());
    const runsInBlocks = runs;
    await world.clock.advance(5_000);
    expect(runsInBlocks).toBeGreaterThan(2);
    expect(runs).toBe(runsInBlocks);
  });

  it("skips a time while a run is in progress, unless runs may overlap", async () => {
    for (const overlap of [false, true]) {
      await using world = new JobWorld("*/10 * * * * *", { overlap });
      world.work = () => new Promise((resolve) => world.clock.schedule(15_000, () => resolve(undefined)));
      await world.startHosts(2);
      await world.clock.advance(45_000);
      expect(world.times).toEqual(eachSecond("08:00:10", "08:00:40", overlap ? 10 : 20).slice(0, 4));
    }
  });

  it("goes on after a run has failed, and logs that", async () => {
    await using world = new JobWorld("*/10 * * * * *");
    world.work = () => {
      throw new Error("no connection");
    };
    await world.startHosts(2);
    await world.clock.advance(25_000);
    expect(world.times).toEqual(["08:00:10", "08:00:20"]);
    expect(world.logged.filter((line) => line === "a scheduled job failed")).toHaveLength(2);
  });

  it.each([
    ["skip", ["08:00:00", "08:40:00"]],
    ["run-once", ["08:00:00", "08:30:00", "08:40:00"]],
  ] as const)("with missed: %s, runs %j when no node could run it for half an hour", async (missed, wanted) => {
    await using world = new JobWorld("*/10 * * * *", { missed }, { startsAt: new Date("2027-06-01T07:59Z") });
    await world.start(); // keeps the state, and does not run the job
    const [host] = await world.startHosts(1);
    await world.clock.advance(2 * 60_000);
    await world.leave(host as never);
    await world.clock.advance(34 * 60_000);
    await world.startHosts(1);
    await world.clock.advance(5 * 60_000);
    expect(world.times).toEqual(wanted);
  });

  it.each([
    ["a Date", new Date("2027-05-30T06:00Z")],
    ["an Instant", Temporal.Instant.from("2027-05-30T06:00Z")],
    ["a ZonedDateTime", Temporal.ZonedDateTime.from("2027-05-30T08:00[Europe/Berlin]")],
  ])("runs what a whole cluster missed if the program passes the last run as %s", async (_, lastRun) => {
    await using world = new JobWorld("0 6 * * *", { lastRun, missed: "run-once" });
    await world.startHosts(2);
    await world.clock.advance(10_000);
    expect(world.times).toEqual(["06:00:00"]);
  });

  it("can be run at any time from every node", async () => {
    await using world = new JobWorld("0 * * * *");
    world.work = () => new Promise((resolve) => world.clock.schedule(1_000, () => resolve(undefined)));
    const [, second] = await world.startHosts(2);
    const job = world.schedules.get(second as never);
    expect(await world.clock.settle(Promise.all([job?.runNow(), job?.runNow()]))).toEqual([true, false]);
    expect(world.runs).toHaveLength(1);
  });

  it("every node knows the last and the next run", async () => {
    await using world = new JobWorld(
      "0 * * * *",
      { timezone: "Europe/Berlin" },
      { startsAt: new Date("2027-06-01T08:59Z") },
    );
    const nodes = await world.startHosts(2);
    await world.clock.advance(120_000);
    const common = { name: "job", expression: "0 * * * *", timezone: "Europe/Berlin" };
    const known = { ...common, lastRun: "2027-06-01T09:00:00.000Z", nextRun: "2027-06-01T10:00:00.000Z" };
    const explained = nodes.map(({ cluster }) => cluster.explain().actors?.extensions?.schedule);
    const lastResult = { outcome: "succeeded", endedAt: expect.stringMatching(/^2027-06-01T09:00:00/), failures: 0 };
    const totals = { succeeded: 0, failed: 0, lost: 0 };
    expect(explained).toEqual([
      [{ ...known, lastResult, totals: { ...totals, succeeded: 1 }, here: { running: 0, skipped: 0 } }],
      [{ ...known, lastResult, totals }],
    ]);
  });

  it("refuses what it cannot run", async () => {
    await using world = new JobWorld("0 * * * *");
    const [system] = await world.startHosts(2);
    const job = () => {};
    const make =
      (...given: unknown[]) =>
      () =>
        schedule(system as never, ...(given as [string, string, () => void]));
    expect(make("job", "* * * * *", job)).toThrowError(/This node has a schedule job already/);
    expect(make("two words", "* * * * *", job)).toThrowError(/"two words" is not the name of a schedule/);
    expect(make("other", "* * * * *")).toThrowError(/schedule other: the job is undefined; it has to be a function/);
    expect(make("other", "* * * * *", job, { timeZone: "UTC" })).toThrowError(
      /no option timeZone.*Did you mean timezone/,
    );
    expect(make("other", "* * * * *", job, { missed: "all" })).toThrowError(/missed is "all"; it has to be "skip" or/);
    const onMars = { timezone: "Mars/Olympus" };
    expect(make("other", "* * * * *", job, onMars)).toThrowError(/timezone is "Mars\/Olympus"; .* such as "Europe/);
    expect(make("other", "* 25 * * *", job)).toThrowError(/schedule other: .*in the field hour \(25\)/);
  });
});
