import type { ClusterSystem } from "@rollcall/cluster";
import { sleep } from "@rollcall/core";
import { expect, it } from "vitest";
import { JobWorld } from "./support/job-world.js";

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
    await using world = new JobWorld("* * * * *", { stopWithinMs });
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
