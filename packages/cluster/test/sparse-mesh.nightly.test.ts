import { type ClusterSystem, keepMajority } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { pairs } from "./support/pairs.js";

const NODES = 64;
const hosts = (systems: readonly ClusterSystem[]) => systems.map(({ cluster }) => cluster.self.host);

describe(`a new cluster of ${NODES} nodes`, () => {
  it("opens about twelve connections a second, until all pairs have one", async () => {
    await using world = new Simulation();
    const systems = await world.form(NODES);
    await world.clock.advance(15_000);
    const before = pairs(systems);
    await world.clock.advance(20_000);
    expect((pairs(systems) - before) / 20).toBeLessThan(16);
    await world.clock.advance(180_000);
    expect(pairs(systems)).toBe((NODES * (NODES - 1)) / 2);
  });

  it.each([0, 3_000, 15_000])("keeps only the larger side of a partition that begins after %i ms", async (ms) => {
    await using world = new Simulation();
    const systems = await world.form(NODES, {
      configure: (settings) => {
        settings.downing = keepMajority();
      },
    });
    await world.clock.advance(ms);
    const [smaller, larger] = [systems.slice(0, 20), systems.slice(20)];
    world.network.partition(hosts(smaller), hosts(larger));
    await world.united(larger, 40_000);
    expect(smaller.filter(({ cluster }) => cluster.situation.code === "UP")).toEqual([]);
  });
});
