import { type ClusterSettings, type ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { seeds } from "../../../membership/test/support/seeds.js";
import { areUnited, Simulation, statusOf } from "../../../testkit/test/support/simulation.js";

const hosts = (...numbers: number[]) => numbers.map((number) => `10.0.0.${number}`);
const isUp = (system: ClusterSystem) => statusOf(system, system) === "up";

function safeWorld(seed = 1, change?: (settings: ClusterSettings) => void): Simulation {
  const configure = (settings: ClusterSettings) => {
    settings.downing = leaseMajority();
    change?.(settings);
  };
  return new Simulation({ seed, discovery: true, leases: true, configure });
}

async function started(world: Simulation, count: number): Promise<ClusterSystem[]> {
  const systems: ClusterSystem[] = await world.startMany(count);
  await world.united(systems, 3_000);
  await world.clock.advance(2_000);
  return systems;
}

describe("leaseMajority without further settings", () => {
  it.each([
    { losers: [4, 5], delayMs: 3_000 },
    { losers: [1, 2], delayMs: 3_000 },
    { losers: [1, 2], delayMs: 0 },
  ])("restarted losers $losers wait for the other side (onDown after $delayMs ms)", async ({ losers, delayMs }) => {
    for (const seed of seeds(3)) {
      await using world = safeWorld(seed, ({ onDown }) => void Object.assign(onDown, { delayMs }));
      const systems = await started(world, 5);
      const winners = systems.filter((_, at) => !losers.includes(at + 1));
      const heal = world.network.partition(
        hosts(...losers),
        winners.map(({ cluster }) => cluster.self.host),
      );
      const restarting = losers.map(async (number) => {
        await systems[number - 1]?.terminated;
        return await world.start({ host: `10.0.0.${number}` });
      });
      const restarted = await world.clock.settle(Promise.all(restarting));
      await world.clock.advance(45_000);
      // The registry loses its data.
      world.leases.store.lose();
      await world.clock.advance(20_000);
      expect(restarted.filter(isUp), `seed ${seed}`).toEqual([]);
      expect(areUnited(winners)).toBe(true);
      heal();
      await world.united([...winners, ...restarted], 40_000);
    }
  });

  it("new nodes form no cluster while the side that has survived a partition holds its lease", async () => {
    await using world = safeWorld();
    const [first, second, third] = (await started(world, 3)) as [ClusterSystem, ClusterSystem, ClusterSystem];
    world.network.partition(hosts(1, 4, 5), hosts(2, 3));
    await world.united([second, third]);
    // The survivors miss the moment in which the founder releases the lease for the formation.
    world.leases.cutOff(hosts(2, 3));
    await world.clock.settle(first.terminated);
    const newcomers = await world.startMany(2);
    await world.clock.advance(2_000);
    world.leases.recover();
    await world.clock.advance(45_000);
    expect([second, third, ...newcomers].map(isUp)).toEqual([true, true, false, false]);
  });

  it("nodes that start together do not wait for the lease of one that led for a moment", async () => {
    for (const seed of seeds(25)) {
      await using world = safeWorld(seed);
      await world.united(await world.startMany(3), 3_000);
    }
  });

  it("a cluster that was stopped forms again at once, and one that crashed when its lease is free", async () => {
    await using world = safeWorld();
    await world.clock.settle(Promise.all((await started(world, 3)).map((system) => system.shutdown())));
    const again = await started(world, 3);
    for (const system of again) world.kill(system);
    await world.united(await world.startMany(3), 25_000);
  });

  it("downed nodes that keep running do not keep a new cluster from forming", async () => {
    await using world = safeWorld(1, ({ onDown }) => void Object.assign(onDown, { action: "none" }));
    for (const { cluster } of await started(world, 2)) cluster.down(cluster.self);
    await world.united(await world.startMany(2), 45_000);
  });
});

describe("the crash of a node that holds the lease for an earlier crash", () => {
  it.each([2, 3])("nodes that joined after the first crash go on (%i nodes)", async (count) => {
    await using world = safeWorld();
    const [first, ...others] = (await started(world, count)) as [ClusterSystem, ...ClusterSystem[]];
    for (const system of others) world.kill(system);
    await world.united([first]);
    const newcomers = await world.startMany(count - 1);
    await world.clock.advance(15_000);
    world.kill(first);
    await world.united(newcomers, 20_000);
  });

  it.each([5_000, 27_000, 29_500, 31_000])("the last node of three goes on if it is %i ms later", async (afterMs) => {
    await using world = safeWorld();
    const [first, second, third] = (await started(world, 3)) as [ClusterSystem, ClusterSystem, ClusterSystem];
    world.kill(third);
    await world.united([first, second]);
    await world.clock.advance(afterMs);
    world.powerOff(first);
    await world.united([second], 20_000);
    await world.clock.advance(60_000);
    expect(areUnited([second])).toBe(true);
  });

  it("the others go on if the node of the first crash restarts only then", async () => {
    await using world = safeWorld();
    const [first, second, third] = (await started(world, 3)) as [ClusterSystem, ClusterSystem, ClusterSystem];
    world.kill(third);
    await world.united([first, second]);
    await world.clock.advance(5_000);
    world.kill(first);
    await world.united([second, await world.restart(third)], 20_000);
  });

  it("a pair survives that its older node crashes every twenty seconds", async () => {
    await using world = safeWorld();
    let [older, younger] = (await started(world, 2)) as [ClusterSystem, ClusterSystem];
    for (let crashes = 0; crashes < 5; crashes++) {
      world.kill(older);
      [older, younger] = [younger, await world.start()];
      await world.clock.advance(20_000);
      expect(areUnited([older, younger]), `after ${crashes} earlier crashes`).toBe(true);
    }
  });
});

it.each(seeds(4))(
  "two of three nodes outlive crashes whose nodes restart just as they are downed (seed %d)",
  async (seed) => {
    await using world = safeWorld(seed);
    const systems = await started(world, 3);
    await world.clock.advance(57_000);
    for (const [at, crash] of (["kill", "powerOff"] as const).entries()) {
      world[crash](systems[at] as ClusterSystem);
      await world.clock.advance(1_100);
      const restarted = await world.restart(systems[at] as ClusterSystem);
      systems[at] = restarted;
      await world.clock.settle(restarted.cluster.joined());
    }
    world.kill(systems[0] as ClusterSystem);
    await world.clock.advance(60_000);
    expect(areUnited(systems.slice(1))).toBe(true);
  },
);

it("a node that joined after a partition takes the lease over from a holder that leaves", async () => {
  await using world = safeWorld();
  const [first] = (await started(world, 2)) as [ClusterSystem];
  world.network.partition(hosts(1, 3), hosts(2));
  await world.united([first]);
  const newcomer = await world.start();
  await world.united([first, newcomer]);
  await world.clock.settle(first.shutdown());
  await world.clock.advance(2_000);
  expect(world.leases.store.ownerOf("simulated/$majority")).toBe(String(newcomer.cluster.self));
});
