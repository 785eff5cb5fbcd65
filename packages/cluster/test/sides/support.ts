import type { ClusterSettings, ClusterSystem, DowningStrategy } from "@rollcall/cluster";
import type { SimulatedClusterOptions } from "@rollcall/testkit";
import { Simulation, statusOf } from "../../../testkit/test/support/simulation.js";

export const isUp = (system: ClusterSystem) => statusOf(system, system) === "up";
export const hostsOf = (systems: readonly ClusterSystem[]) => systems.map(({ cluster }) => cluster.self.host);

/** A simulation with a registry, leases, and the retransmissions of TCP. */
export function worldWith(downing: DowningStrategy, options: SimulatedClusterOptions = {}): Simulation {
  const configure = (settings: ClusterSettings) => {
    settings.downing = downing;
    options.configure?.(settings);
  };
  return new Simulation({ discovery: true, leases: true, retransmits: true, ...options, configure });
}

/** Members at rest. The first one leads and is the oldest. */
export async function formed(world: Simulation, count: number): Promise<[ClusterSystem, ...ClusterSystem[]]> {
  const systems: ClusterSystem[] = await world.startMany(2);
  await world.united(systems);
  systems.push(...(await world.startMany(count - 2)));
  await world.united(systems);
  await world.clock.advance(5_000 + 1_000 * world.random());
  return systems as [ClusterSystem, ...ClusterSystem[]];
}

/** Cuts some nodes off from all other running ones. @returns a function that heals that */
export function cutOff(world: Simulation, systems: readonly ClusterSystem[]): () => void {
  return world.network.partition(hostsOf(systems), hostsOf(world.running.filter((each) => !systems.includes(each))));
}

/** Ends a node in silence. Unlike after `powerOff`, a healing ends the retransmissions to it. */
export function unplug(world: Simulation, system: ClusterSystem): void {
  cutOff(world, [system]);
  world.kill(system);
}
