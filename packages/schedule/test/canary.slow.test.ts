import { sleep } from "@rollcall/core";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { type ScheduledRun, schedule } from "../src/index.js";

it.each([
  { failing: "2", store: true, nodes: 1 },
  { failing: "2", store: undefined, nodes: 1 },
  { failing: "1 and 2", store: true, nodes: 1 },
  { failing: "2", store: true, nodes: 3 },
  { failing: "2", store: undefined, nodes: 3 },
  { failing: "1 and 2", store: true, nodes: 3 },
] as const)(
  "a job that throws in version $failing leaves $nodes new nodes after one run (store: $store)",
  async ({ failing, nodes, store }) => {
    await using world = new SimulatedCluster({ backend: true });
    const runs: string[] = [];
    const start = async (version: string) => {
      const system = await world.start({ configure: (settings) => void Object.assign(settings.node, { version }) });
      const run = () => {
        runs.push(version);
        if (failing.includes(version)) throw new Error("the bug");
      };
      schedule(system, "invoices", "* * * * *", run, { store });
      await world.clock.advance(5_000);
      return system;
    };
    const old = await start("1");
    for (let started = 0; started < nodes; started++) await start("2");
    await world.clock.advance(4 * 60_000);
    expect(runs.splice(0)).toEqual(["2", "1", "1", "1"]);
    await world.clock.settle(old.shutdown());
    await world.clock.advance(2 * 60_000);
    expect(runs).toEqual(["2", "2"]);
  },
);

it("a run that is aborted because another run of its version has failed is not repeated", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const runs: [version: string, at: number][] = [];
  for (const version of ["1", "2"]) {
    const system = await world.start({ configure: (settings) => void Object.assign(settings.node, { version }) });
    const run = async ({ scheduledAt, signal }: ScheduledRun) => {
      if (runs.push([version, scheduledAt.getTime()]) === 2) throw new Error("the bug");
      await sleep(world.clock, 90_000, signal);
      signal.throwIfAborted();
    };
    schedule(system, "invoices", "* * * * *", run, { store: true, overlap: true });
    await world.clock.advance(5_000);
  }
  await world.clock.advance(3 * 60_000);
  expect(runs.map(([version]) => version)).toEqual(["2", "2", "1"]);
  expect(new Set(runs.map(([, at]) => at)).size).toBe(3);
});
