import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { numbersTo } from "../harness/registries/numbers.ts";
import { LAST_RELEASE } from "./releases.ts";
import { MixedWorld } from "./support/mixed-world.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const release = await findRelease(LAST_RELEASE);

const SEEDS = numbersTo(3);
/** Longer than a side keeps the lease or waits for it, in virtual milliseconds. */
const SETTLED_MS = 60_000;

const hostOf = ({ cluster }: ClusterSystem) => cluster.self.host;

/** Checks that each of these nodes sees exactly all of them up, and that the first one runs the singleton. */
function expectOneCluster(world: MixedWorld, systems: readonly ClusterSystem[]): void {
  const members = systems.map(({ cluster }) => `${cluster.self.id} up`);
  for (const { cluster } of systems) {
    expect([...cluster.membership].map(({ node, status }) => `${node.id} ${status}`)).toEqual(members);
  }
  expect(world.instances.active.map(({ node }) => node)).toEqual(systems.slice(0, 1).map(hostOf));
}

/**
 * Cuts off the first node, which runs the singleton, and restarts it when it is down. Then heals the partition. All nodes
 * reach the registry.
 */
async function cutOffFirst(world: MixedWorld, packages: readonly [Packages, ...Packages[]]): Promise<void> {
  const { clock, network, random } = world.simulated;
  const systems: ClusterSystem[] = [];
  for (const [index, each] of packages.entries()) systems.push(await world.start(each, `10.0.0.${index + 1}`));
  await clock.advance(20_000 + 1_000 * random());
  expectOneCluster(world, systems);

  const [first, ...others] = systems as [ClusterSystem, ...ClusterSystem[]];
  const heal = network.partition([hostOf(first)], others.map(hostOf));
  expect(await clock.settle(first.terminated)).toEqual({ reason: "downed" });
  const restarted = await world.start(packages[0], hostOf(first));
  await clock.advance(SETTLED_MS);
  expectOneCluster(world, others);

  heal();
  await clock.advance(SETTLED_MS);
  expectOneCluster(world, [restarted, ...others]);
  expect([...world.logged].filter((message) => /invalid|differ/.test(message))).toEqual([]);
}

describe.for(SEEDS)(`with leaseMajority, among nodes of release ${LAST_RELEASE} and of today, seed %i`, (seed) => {
  it.for([
    ["current", "released", [TODAY, release, release, release, TODAY]],
    ["current", "current", [TODAY, TODAY, release, release, release]],
    ["released", "current", [release, TODAY, TODAY, TODAY, TODAY]],
  ] as const)("a %s node that is cut off stops its singleton before a %s node starts it", async ([, , packages]) => {
    await using world = new MixedWorld(seed);
    await cutOffFirst(world, packages);
    expect(world.instances.overlaps()).toEqual([]);
  });
});
