/** All nodes stall again and again. `npm run bench -- crowd` shows the same with processes that share a processor. */
import { type ClusterSystem, keepMajority } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";

const NODES = 20;
const hosts = (systems: readonly ClusterSystem[]) => systems.map(({ cluster }) => cluster.self.host);
const sizes = (systems: readonly ClusterSystem[]) => systems.map(({ cluster }) => cluster.membership.size);

async function overload(world: Simulation, seconds: number): Promise<void> {
  for (let left = 2 * seconds; left > 0; left--) {
    for (const system of world.running) world.clock.schedule(500 * world.random(), () => world.pause(system, 400));
    await world.clock.advance(500);
  }
}

async function overloaded(world: Simulation): Promise<ClusterSystem[]> {
  const systems = await world.form(NODES, {
    configure: (settings) => {
      settings.downing = keepMajority();
    },
  });
  await world.clock.advance(10_000);
  await overload(world, 10);
  return systems;
}

describe(`an overloaded cluster of ${NODES} nodes`, () => {
  it.each([1, 8])("removes %i members that are cut off, although the overload goes on", async (count) => {
    await using world = new Simulation();
    const systems = await overloaded(world);
    const [smaller, larger] = [systems.slice(0, count), systems.slice(count)];
    world.network.partition(hosts(smaller), hosts(larger));
    await overload(world, 120);
    expect(new Set(sizes(larger))).toEqual(new Set([larger.length]));
    expect(smaller.filter(({ cluster }) => cluster.situation.code === "UP")).toEqual([]);
  });
});
