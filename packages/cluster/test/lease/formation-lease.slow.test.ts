import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { seeds } from "../../../membership/test/support/seeds.js";
import { Simulation } from "../../../testkit/test/support/simulation.js";

/** Nodes that form a cluster alone. */
const alone = ({ leadership }: ClusterSettings) => {
  leadership.minimumMembers = 1;
};

const withLease = (settings: ClusterSettings) => {
  alone(settings);
  settings.formation.lease = true;
};

/** Starts nodes at once, against a registry that lists none of them for a while. */
async function startUnlisted(world: Simulation, count: number): Promise<ClusterSystem[]> {
  world.registry.lie(() => []);
  const systems: ClusterSystem[] = await world.startMany(count);
  await world.clock.advance(20_000);
  return systems;
}

const founders = (systems: readonly ClusterSystem[]) =>
  systems.filter(({ cluster: { membership, self } }) => membership.get(self.id)?.upNumber === 1);

describe("the lease for the first formation", () => {
  it("without it, nodes that do not see each other form one cluster each", async () => {
    await using world = new Simulation({ discovery: true, leases: true, configure: alone });
    expect(founders(await startUnlisted(world, 3))).toHaveLength(3);
  });

  it.each([2, 3, 6])("one cluster comes out of %i nodes that are not listed when they start", async (count) => {
    await using world = new Simulation({ discovery: true, leases: true, configure: withLease });
    const systems = await startUnlisted(world, count);
    const [first] = founders(systems);
    expect(founders(systems)).toEqual([first]);
    const waiting = systems.find((system) => system !== first)?.cluster.explain().situation;
    expect(waiting).toEqual({
      code: "AWAITING_FORMATION",
      message: expect.stringMatching(
        /another node has the lease to form a cluster, .* crashed, the wait ends after \d+ s/,
      ),
    });
    world.registry.lie((truth) => truth);
    await world.united(systems, 30_000);
    expect(founders(systems)).toEqual([first]);
  });

  it("while the registry is away, no cluster forms, and explain() says why", async () => {
    await using world = new Simulation({ discovery: true, leases: true, configure: withLease });
    world.leases.fail();
    const systems = await startUnlisted(world, 2);
    expect(founders(systems)).toEqual([]);
    expect(systems[0]?.cluster.explain().situation.message).toMatch(
      /asks for the lease .* the registry is unavailable/,
    );
    world.registry.lie((truth) => truth);
    world.leases.recover();
    await world.united(systems, 30_000);
  });

  it("a cluster keeps the lease when its founder crashes, and a registry that is away does not matter to it", async () => {
    await using world = new Simulation({ discovery: true, leases: true, configure: withLease });
    const systems = await world.startMany(3);
    await world.united(systems, 30_000);
    const [founder] = founders(systems);
    world.kill(founder as ClusterSystem);
    const left = systems.filter((system) => system !== founder);
    await world.united(left, 30_000);
    await world.clock.advance(30_000);
    const owner = world.leases.store.ownerOf("simulated/$first");
    expect(left.map(({ cluster }) => String(cluster.self))).toContain(owner);
    world.leases.fail();
    await world.clock.advance(3_600_000);
    await world.united(left);
    // The lease has expired, and is taken again.
    world.leases.recover();
    await world.clock.advance(10_000);
    expect(world.leases.store.ownerOf("simulated/$first")).toBeDefined();
  });

  it.each(seeds(6))("a node that waits does not take the lease of a crashed founder (seed %i)", async (seed) => {
    await using world = new Simulation({ discovery: true, leases: true, configure: withLease, seed });
    const members = await world.startMany(3);
    await world.united(members, 30_000);
    world.registry.lie(() => []);
    const waiting = await world.start();
    await world.clock.advance(5_000);
    world.kill(founders(members)[0] as ClusterSystem);
    await world.clock.advance(60_000);
    expect(founders([waiting])).toEqual([]);
    // All leases expire, and the next owner is the first one that asks.
    world.leases.fail();
    await world.clock.advance(60_000);
    world.leases.recover();
    await world.clock.advance(60_000);
    expect(founders([waiting])).toEqual([]);
  });

  it("a node that waits forms the next cluster when the first one has ended", async () => {
    await using world = new Simulation({ discovery: true, leases: true, configure: withLease });
    const first = await world.start();
    await world.clock.advance(5_000);
    world.registry.lie(() => []);
    const waiting = await world.start();
    await world.clock.advance(5_000);
    expect(founders([first, waiting])).toEqual([first]);
    world.kill(first);
    await world.clock.advance(30_000);
    expect(founders([waiting])).toEqual([waiting]);
  });
});
