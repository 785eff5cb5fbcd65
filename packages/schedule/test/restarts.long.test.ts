import { describe, expect, it } from "vitest";
import { forEachSeed } from "../../membership/test/support/seeds.js";
import { eachSecond, JobWorld, rollingRestart } from "./support/job-world.js";

describe("a schedule in a cluster whose nodes restart", () => {
  it("a rolling restart neither skips nor doubles a run", () => forEachSeed(4, rollingRestart));

  it("after a crash, the next node runs what came due meanwhile, and nothing twice", async () => {
    await forEachSeed(8, async (seed) => {
      await using world = new JobWorld("* * * * * *", {}, { seed });
      await world.startHosts(3);
      await world.clock.until(() => world.runs.length > 3, 20_000, "some runs");
      await world.clock.advance(world.random() * 1_000);
      const crashed = world.runs[0]?.on;
      if (crashed !== undefined) world.kill(crashed);
      await world.clock.until(() => world.runs.at(-1)?.on !== crashed, 20_000, "another node runs the job");
      await world.clock.advance(5_000);

      const { times } = world;
      expect(times).toEqual(eachSecond(times[0] as string, times.at(-1) as string));
    });
  });

  it("each node that runs the job has a higher fencing token than the one before", async () => {
    await using world = new JobWorld("*/10 * * * * *", {}, { leases: true });
    const fences: number[] = [];
    world.work = ({ fence }) => fences.push(fence);
    const [first] = await world.startHosts(2);
    await world.clock.until(() => fences.length === 2, 60_000, "two runs");
    await world.leave(first as never);
    await world.clock.until(() => fences.length === 3, 60_000, "a run on the other node");
    expect(fences[1]).toBe(fences[0]);
    expect(fences[2]).toBeGreaterThan(fences[1] as number);
  });

  it("a node that leaves aborts the run, and the next node runs it again if it throws", async () => {
    await using world = new JobWorld("0 * * * * *");
    world.work = ({ signal }) =>
      new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    const [first, second] = await world.startHosts(2);
    await world.clock.until(() => world.runs.length === 1, 120_000, "the first run");
    world.work = () => {};
    await world.leave(first as never);
    await world.clock.advance(1_000);
    expect(world.runs).toEqual([
      { at: "08:01:00", on: first },
      { at: "08:01:00", on: second },
    ]);
  });

  it("a run that hangs holds up a leaving node for a limited time, and is not repeated", async () => {
    await using world = new JobWorld("0 * * * * *", { stopWithinMs: 4_000 });
    world.work = () => new Promise(() => {});
    const [first] = await world.startHosts(2);
    await world.clock.until(() => world.runs.length === 1, 120_000, "the first run");
    const from = world.clock.now();
    await world.leave(first as never);
    expect(world.clock.now() - from).toBeGreaterThan(4_000);
    expect(world.clock.now() - from).toBeLessThan(6_000);
    await world.clock.advance(60_000);
    expect(world.times).toEqual(["08:01:00", "08:02:00"]);
    expect(world.logged).toContain("a scheduled job did not end after its signal aborted. It does not run again");
  });
});

it("a job that ends its process runs ever later, also with the default guarantee", async () => {
  await using world = new JobWorld("* * * * * *", { store: true }, { backend: true });
  world.work = () => new Promise(() => {});
  await world.startHosts(1);
  for (const until = world.clock.now() + 300_000; world.clock.now() < until; await world.clock.advance(1_000)) {
    const host = world.runs.at(-1)?.on;
    if (host === undefined || !world.isRunning(host)) continue;
    world.kill(host);
    await world.startHosts(1);
  }
  expect(world.runs).toHaveLength(6);
});
