import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { type ScheduleExplanation, schedule } from "../src/index.js";
import { fromText, MAX_UNFINISHED, toNote, toText } from "../src/progress.js";
import { JobWorld } from "./support/job-world.js";

const jobsOn = (system: ClusterSystem) =>
  system.cluster.explain().actors?.extensions?.schedule as ScheduleExplanation[];
const jobOn = (system: ClusterSystem) => jobsOn(system)[0] as ScheduleExplanation;
const never = () => new Promise(() => {});
const fail = (message: string) => () => Promise.reject(new Error(message));

/** Three nodes, the first of which has begun the first run of a job. */
async function afterFirstRun(world: JobWorld) {
  const nodes = await world.startHosts(3);
  await world.clock.until(() => world.runs.length > 0, 120_000, "the first run");
  await world.clock.advance(1_000);
  return nodes as [ClusterSystem, ClusterSystem, ClusterSystem];
}

describe("the result of a job", () => {
  it("is known to every node, with the error and the failures in a row, until a run succeeds", async () => {
    await using world = new JobWorld("* * * * *");
    world.work = fail("postgres://app:hunter2@db: ディスクが満杯");
    const nodes = await afterFirstRun(world);
    await world.clock.advance(60_000);
    const error = "postgres://…@db: ディスクが満杯";
    for (const node of nodes) expect(jobOn(node).lastResult).toMatchObject({ outcome: "failed", failures: 2, error });
    world.work = () => {};
    await world.clock.advance(60_000);
    const succeeded = { outcome: "succeeded", failures: 0, endedAt: expect.any(String) };
    for (const node of nodes) expect(jobOn(node).lastResult).toEqual(succeeded);
    expect(jobOn(nodes[0]).totals).toEqual({ succeeded: 1, failed: 2, lost: 0 });
  });

  it.each(["leaves", "crashes"])("stays when the node of the job %s", async (how) => {
    await using world = new JobWorld("1 8 * * *");
    world.work = fail("the disk is full");
    const [first, second] = await afterFirstRun(world);
    if (how === "leaves") await world.leave(first);
    else world.kill(first);
    await world.clock.until(() => jobOn(second).here !== undefined, 120_000, "the move");
    expect(jobOn(second).lastResult).toMatchObject({ outcome: "failed", failures: 1, error: "the disk is full" });
  });

  it("outlasts a rolling restart of all nodes", async () => {
    await using world = new JobWorld("1 8 * * *");
    world.work = fail("the disk is full");
    for (const old of await afterFirstRun(world)) {
      await world.startHosts(1);
      await world.leave(old);
    }
    await world.clock.advance(2_000);
    const failed = { outcome: "failed", failures: 1, error: "the disk is full" };
    for (const node of world.running) expect(jobOn(node).lastResult).toMatchObject(failed);
  });

  it("is lost, once, if a crash cuts the run short", async () => {
    await using world = new JobWorld("1 8 * * *");
    world.work = never;
    const [first, second, third] = await afterFirstRun(world);
    world.kill(first);
    await world.clock.until(() => jobOn(third).lastResult !== undefined, 120_000, "the result");
    expect(jobOn(second).totals).toEqual({ succeeded: 0, failed: 0, lost: 1 });
    await world.leave(second);
    expect(jobOn(third).lastResult).toMatchObject({ outcome: "lost", failures: 1 });
  });

  it("is lost if the run outlasts the leave of its node", async () => {
    await using world = new JobWorld("1 8 * * *");
    world.work = never;
    const [first, second] = await afterFirstRun(world);
    await world.leave(first);
    await world.clock.advance(2_000);
    expect(jobOn(second).lastResult).toMatchObject({ outcome: "lost", failures: 1 });
    expect(jobOn(second).totals?.lost).toBe(1);
  });

  it("is no failure if a leave interrupts the run and the next node repeats it", async () => {
    await using world = new JobWorld("1 8 * * *");
    world.work = ({ signal }) => new Promise((_, reject) => signal.addEventListener("abort", reject));
    const [first, second] = await afterFirstRun(world);
    await world.leave(first);
    await world.clock.until(() => world.runs.length === 2, 10_000, "the repeated run");
    expect(jobOn(second).lastResult).toBeUndefined();
  });

  it("has a short, well-formed error, whatever the job throws", async () => {
    await using world = new JobWorld("* * * * *");
    world.work = fail(`x${"😀".repeat(100_000)}`);
    const [, second] = await afterFirstRun(world);
    const error = jobOn(second).lastResult?.error ?? "";
    expect(error).toBe(`x${"😀".repeat(149)}…`);
  });

  it("fits into what a node advertises, beside the most unfinished runs", () => {
    const at = Date.parse("2050-01-01") + 0.123_456;
    const result = {
      number: 2e9,
      outcome: "failed",
      endedAt: Math.floor(at),
      failures: 2e9,
      lostAgain: 35,
      error: "a: b",
    } as const;
    const unfinished = Array.from({ length: MAX_UNFINISHED }, () => Math.floor(at));
    const progress = { after: at, last: at, of: 2 ** 32 - 1, unfinished, result };
    expect(toText(progress)).toMatch(/^[\w.:]{1,256}$/);
    expect(fromText(toNote(progress))).toEqual(progress);
  });

  it("puts a failing job before the others", async () => {
    await using world = new JobWorld("* * * * *");
    const [node] = await afterFirstRun(world);
    schedule(node, "broken", "* * * * * *", fail("no"));
    await world.clock.advance(3_000);
    expect(jobsOn(node).map(({ name }) => name)).toEqual(["broken", "job"]);
  });
});

it.each([
  ["the interval of the job", "* * * * *", {}, 60_000],
  ["ten seconds, for a frequent job", "* * * * * *", {}, 10_000],
  ["overdueMs", "1 8 * * *", { overdueMs: 20_000 }, 20_000],
])("a run that hangs is overdue after %s", async (_, expression, options, afterMs) => {
  await using world = new JobWorld(expression, options);
  world.work = never;
  const [node] = await afterFirstRun(world);
  await world.clock.advance(afterMs - 2_000);
  expect(jobOn(node).here).toMatchObject({ running: 1, isOverdue: false });
  await world.clock.advance(2_000);
  expect(jobOn(node).here).toMatchObject({ running: 1, isOverdue: true });
});
