import { type ClusterSystem, keepMajority, leaseMajority } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { schedule } from "../src/index.js";
import { eachSecond, JobWorld } from "./support/job-world.js";

const EACH_SECOND = "* * * * * *";

async function ownerOf(world: JobWorld): Promise<ClusterSystem> {
  await world.clock.until(() => world.runs.length > 2, 20_000, "some runs");
  await world.clock.advance(300);
  return world.runs[0]?.on as ClusterSystem;
}

describe.each([keepMajority, leaseMajority])("with %o, each time runs once", (strategy) => {
  it.each(["is cut off", "is paused"])("if the node of the job %s", async (fault) => {
    const configure = (settings: object) => void Object.assign(settings, { downing: strategy() });
    await using world = new JobWorld(EACH_SECOND, {}, { leases: true, configure });
    const hosts = (await world.startHosts(3)).map(({ cluster }) => cluster.self.host);
    const owner = await ownerOf(world);
    const { host } = owner.cluster.self;
    if (fault === "is paused") world.pause(owner, 25_000);
    else
      world.network.partition(
        [host],
        hosts.filter((other) => other !== host),
      );
    await world.clock.advance(40_000);
    const { times } = world;
    expect(times).toEqual(eachSecond(times[0] as string, times.at(-1) as string));
    expect(world.runs.at(-1)?.on).not.toBe(owner);
  });
});

describe("a run whose node ends in its first moment", () => {
  it.each([
    ["at-most-once", ["08:01:00", "08:02:00"]],
    ["at-least-once", ["08:01:00", "08:01:00", "08:02:00"]],
  ] as const)("with %s leads to the runs %j, and to a warning", async (guarantee, times) => {
    await using world = new JobWorld("0 * * * * *", { guarantee });
    await world.startHosts(3);
    world.work = () => {
      if (world.runs.length === 1) world.kill(world.runs[0]?.on as ClusterSystem);
    };
    await world.clock.advance(150_000);
    expect(world.times).toEqual(times);
    expect(world.logged).toContain("the node of a scheduled job is gone, and did not report the end of a run");
  });

  it("with at-least-once is repeated however long ago it began, and one that has ended is not", async () => {
    await using world = new JobWorld("0 1 * * * *", { guarantee: "at-least-once", lateMs: 1_000 });
    await world.startHosts(4);
    world.work = () => (world.runs.length === 1 ? new Promise(() => {}) : undefined);
    for (const run of [0, 1]) {
      await world.clock.advance(90_000);
      world.kill(world.runs[run]?.on as ClusterSystem);
    }
    await world.clock.advance(30_000);
    expect(world.times).toEqual(["08:01:00", "08:01:00"]);
  });
});

it("a run of runNow() whose node crashes is repeated once with at-least-once", async () => {
  await using world = new JobWorld("0 0 * * *", { guarantee: "at-least-once" });
  const [owner] = (await world.startHosts(3)) as [ClusterSystem];
  world.work = () => (world.runs.length === 1 ? new Promise(() => {}) : undefined);
  await world.clock.advance(2_000.25);
  await world.clock.settle(world.schedules.get(owner)?.runNow() as Promise<boolean>);
  await world.clock.advance(500);
  world.kill(world.runs[0]?.on as ClusterSystem);
  await world.clock.advance(30_000);
  expect(world.times).toEqual([world.times[0], world.times[0]]);
});

it("a node that leaves waits for a run for all of a long stopWithinMs, and warns of nothing", async () => {
  await using world = new JobWorld("0 1 8 * * *", { stopWithinMs: 300_000 });
  world.work = () => new Promise((resolve) => world.clock.schedule(200_000, () => resolve(undefined)));
  const [owner] = (await world.startHosts(2)) as [ClusterSystem];
  await world.clock.until(() => world.runs.length === 1, 120_000, "the run");
  const from = world.clock.now();
  await world.clock.settle(owner.shutdown(), 300_000);
  expect(world.clock.now() - from).toBeGreaterThan(199_000);
  expect(await owner.terminated).toEqual({ reason: "left" });
  expect(world.logged.filter((message) => /hook|lost|too long/.test(message))).toEqual([]);
});

it.each([
  ["in progress", ["08:01:00", "08:01:00", "08:02:00"]],
  ["over", ["08:01:00", "08:02:00"]],
])("members without the job tell the successor of its only node that a run was %s", async (run, times) => {
  await using world = new JobWorld("0 * * * * *", { guarantee: "at-least-once" });
  world.work = () => (run === "in progress" && world.runs.length === 1 ? new Promise(() => {}) : undefined);
  await Promise.all([world.start(), world.start()]);
  const [worker] = await world.startHosts(1);
  await world.clock.advance(110_000);
  world.kill(worker as ClusterSystem);
  await world.clock.advance(20_000);
  await world.startHosts(1);
  await world.clock.advance(10_000);
  expect(world.times).toEqual(times);
});

it("a lastRun in the future is ignored on all nodes, with a warning", async () => {
  await using world = new JobWorld("0 9 * * *", { lastRun: new Date("2030-01-01") });
  await world.startHosts(2);
  await world.clock.advance(2_000);
  for (const { nextRun } of world.schedules.values()) expect(nextRun).toEqual(new Date("2027-06-01T09:00Z"));
  expect(world.logged).toContain("the last run of a scheduled job is in the future, and is ignored");
});

it("after a partition in which both sides ran a job, the side that remains gets the higher fence", async () => {
  await using world = new JobWorld("*/10 * * * * *", {}, { leases: true });
  const fences: number[] = [];
  world.work = ({ fence }) => fences.push(fence);
  const [, , cutOff] = await world.startHosts(3);
  await world.clock.advance(15_000);
  world.network.partition(["10.0.0.1", "10.0.0.2"], ["10.0.0.3"]);
  await world.clock.advance(40_000);
  expect(world.runs.map(({ on }) => on)).toContain(cutOff);
  world.kill(cutOff as ClusterSystem);
  const highest = Math.max(...fences.splice(0));
  await world.clock.advance(10_000);
  expect(fences).toEqual([expect.toSatisfy((fence: number) => fence > highest)]);
});

describe("stop()", () => {
  it("on one node lets another one go on, and on all nodes ends the job", async () => {
    await using world = new JobWorld(EACH_SECOND);
    await world.startHosts(2);
    const owner = await ownerOf(world);
    await world.stopOn([owner]);
    await world.clock.advance(5_000);
    expect(world.runs.at(-1)?.on).not.toBe(owner);
    await world.stopOn([...world.schedules.keys()]);
    const { times } = world;
    expect(times).toEqual(eachSecond(times[0] as string, times.at(-1) as string));
    await world.clock.advance(5_000);
    expect(world.times).toEqual(times);
    expect(owner.cluster.explain().actors?.extensions?.schedule).toEqual([]);
  });

  it("aborts the run in progress, and frees the name for other times", async () => {
    await using world = new JobWorld(EACH_SECOND);
    let isAborted = false;
    world.work = ({ signal }) =>
      new Promise((resolve) => signal.addEventListener("abort", resolve)).then(() => {
        isAborted = true;
      });
    const systems = await world.startHosts(2);
    await world.clock.until(() => world.runs.length > 0, 20_000, "a run");
    await world.stopOn(systems);
    expect(isAborted).toBe(true);
    const runs: string[] = [];
    for (const system of systems)
      schedule(system, "job", "*/5 * * * *", ({ scheduledAt }) => runs.push(scheduledAt.toISOString().slice(11, 19)));
    await world.clock.advance(600_000);
    expect(runs).toEqual(["08:05:00", "08:10:00"]);
    expect(world.runs).toHaveLength(1);
  });
});
