import type { ClusterSystem } from "@rollcall/cluster";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { eachSecond, JobWorld } from "./support/job-world.js";

/** Lets the node of the first run leave within 30 s, as `gracefulShutdown` does. @returns how long that took */
async function leaveDuringRun(world: JobWorld): Promise<number> {
  await world.startHosts(2);
  await world.clock.until(() => world.runs.length > 0, 120_000);
  const began = world.clock.now();
  const system = world.runs[0]?.on as ClusterSystem;
  await world.clock.settle(Reflect.get(system, "stopping").leave(30_000));
  return world.clock.now() - began;
}

it.each([{}, { store: true as const }])(
  "a run of 12 s ends within the grace period, and runs once: %j",
  async (options) => {
    await using world = new JobWorld("* * * * *", options, { backend: true });
    const wasAborted: boolean[] = [];
    world.work = ({ signal }) => sleep(world.clock, 12_000).then(() => wasAborted.push(signal.aborted));
    expect(await leaveDuringRun(world)).toBeLessThan(13_000);
    expect(wasAborted).toEqual([false]);
    await world.clock.advance(60_000);
    expect(world.times).toEqual(["08:01:00", "08:02:00"]);
  },
);

it.each([5_000, 18_000])(
  "a run that outlasts the grace period still gets %i ms after its abort",
  async (stopWithinMs) => {
    await using world = new JobWorld("* * * * *", stopWithinMs === 5_000 ? {} : { stopWithinMs });
    let hasEnded = false;
    world.work = async ({ signal }) => {
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      await sleep(world.clock, stopWithinMs - 200);
      hasEnded = true;
    };
    expect(await leaveDuringRun(world)).toBeLessThan(21_000);
    expect(hasEnded).toBe(true);
  },
);

it("runs that begin during the wait do not prolong it", async () => {
  await using world = new JobWorld("* * * * * *", { overlap: true });
  world.work = () => sleep(world.clock, 2_500);
  expect(await leaveDuringRun(world)).toBeLessThan(6_000);
});

describe.each([{}, { store: true as const }])("a deploy of a new version, with %j,", (options) => {
  async function startVersion(world: JobWorld, version: string): Promise<ClusterSystem> {
    const system = await world.start({
      configure: (settings) => {
        settings.node.version = version;
        settings.leadership.minimumMembers = 1;
      },
    });
    world.host(system);
    return system;
  }

  it.each(["stays", "leaves"])("moves the job after its run if the old node %s", async (fate) => {
    await using world = new JobWorld("* * * * *", options, { backend: true });
    const wasAborted: boolean[] = [];
    world.work = ({ signal }) => sleep(world.clock, 15_000).then(() => wasAborted.push(signal.aborted));
    const old = await startVersion(world, "1");
    await world.clock.until(() => world.runs.length > 0, 120_000);
    const next = await startVersion(world, "2");
    await world.clock.advance(3_000);
    if (fate === "leaves") void Reflect.get(old, "stopping").leave(60_000);
    await world.clock.advance(80_000);
    expect(wasAborted).toEqual([false, false]);
    expect(world.runs.map(({ on }) => [old, next].indexOf(on))).toEqual([0, 1]);
  });

  it("misses no occurrence of a job that always has a run in progress", async () => {
    await using world = new JobWorld("* * * * * *", { ...options, overlap: true }, { backend: true });
    world.work = () => sleep(world.clock, 2_500);
    const old = await startVersion(world, "1");
    await world.clock.advance(10_000);
    const next = await startVersion(world, "2");
    await world.clock.advance(90_000);
    await world.clock.settle(Reflect.get(old, "stopping").leave(60_000));
    await world.clock.advance(5_000);
    expect(world.times).toEqual(eachSecond(String(world.times[0]), String(world.times.at(-1))));
    expect(world.runs.at(-1)?.on === next).toBe(true);
  });
});
