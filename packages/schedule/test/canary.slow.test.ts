import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { schedule } from "../src/index.js";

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
