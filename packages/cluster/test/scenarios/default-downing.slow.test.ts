import { type ClusterSettings, type ClusterSystem, SWIM_PRESETS, timeoutDowning } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { areUnited, Simulation, statusOf } from "../../../testkit/test/support/simulation.js";
import { cutOff, formed, unplug } from "../sides/support.js";

type Configure = (settings: ClusterSettings) => unknown;
type Fault = (world: Simulation, victim: ClusterSystem) => unknown;

const withTimeout: Configure = (settings) => (settings.downing = timeoutDowning());

/** The time from a fault of the last node until the leader has downed it, in virtual milliseconds. */
async function downedAfter(size: number, fault: Fault, configure?: Configure): Promise<number> {
  await using world = new Simulation({ discovery: true, configure: (settings) => void configure?.(settings) });
  const systems = await formed(world, size);
  const victim = systems.at(-1) as ClusterSystem;
  const since = world.clock.now();
  await fault(world, victim);
  await world.clock.until(() => statusOf(victim, systems[0]) !== "up", 30_000);
  const ms = world.clock.now() - since;
  // The registration of the victim expires.
  await world.clock.advance(20_000);
  return ms;
}

describe.each([2, 3, 20])("with the default strategy and %i nodes", (size) => {
  it("stalls of 8 s remove no node, whether it leads or not, and also if they follow each other", async () => {
    await using world = new Simulation({ discovery: true });
    const systems = await formed(world, size);
    for (const at of [0, -1, -1, -1, 0, 0]) {
      world.pause(systems.at(at) as ClusterSystem, 8_000);
      await world.clock.advance(8_100);
    }
    await world.clock.advance(20_000);
    expect(areUnited(systems)).toBe(true);
  });

  it("a stall of 8 s removes no node whose connection breaks meanwhile", async () => {
    await using world = new Simulation({ discovery: true });
    const systems = await formed(world, size);
    const stalled = systems.at(-1) as ClusterSystem;
    world.pause(stalled, 8_000);
    world.network.breakConnections(systems[0].cluster.self.host, stalled.cluster.self.host);
    await world.clock.advance(30_000);
    expect(areUnited(systems)).toBe(true);
  });

  it("a network that fails for 6 s removes no node", async () => {
    await using world = new Simulation({ discovery: true, retransmits: true });
    const systems = await formed(world, size);
    const heal = cutOff(world, systems.slice(-1));
    await world.clock.advance(6_000);
    heal();
    await world.clock.advance(30_000);
    expect(areUnited(systems)).toBe(true);
  });

  it.each<[string, Fault]>([
    ["a killed process", (world, victim) => world.kill(victim)],
    [
      "a killed container that takes its address along",
      (world, victim) => {
        world.kill(victim);
        world.network.powerOff(victim.cluster.self.host);
      },
    ],
    [
      "a process that is killed while the leader stalls",
      (world, victim) => {
        world.pause(world.systems[0] as ClusterSystem, 1_500);
        world.kill(victim);
      },
    ],
  ])("%s is down as soon as with timeoutDowning()", async (_, fault) => {
    expect(await downedAfter(size, fault)).toBeLessThanOrEqual(await downedAfter(size, fault, withTimeout));
  });

  it("a silent machine is down after about 10 s", async () => {
    expect(await downedAfter(size, unplug)).toSatisfy((ms: number) => ms > 9_000 && ms < 11_500);
  });
});

it.each<[string, Configure]>([
  ["names the strategy", withTimeout],
  ["names a faster preset", (settings) => (settings.failureDetector = SWIM_PRESETS.local)],
  ["shortens the suspicions", (settings) => Object.assign(settings.failureDetector, { suspicionMinMs: 700 })],
])("a program that %s downs a silent machine after about 3 s", async (_, configure) => {
  expect(await downedAfter(3, unplug, configure)).toBeLessThan(4_000);
});

describe.each([{ discovery: true }, { backend: true }])("in a cluster with %o", (options) => {
  it.each([{}, { suspicionMinMs: 3_000 }, { suspicionMaxMs: 9_000 }, { probeIntervalMs: 1_000 }, { gossipFanout: 4 }])(
    "a stall of 8 s removes no node if the program sets the preset lan with the changes %o",
    async (changes) => {
      const configure = (settings: ClusterSettings) => {
        settings.failureDetector = { ...SWIM_PRESETS.lan, ...changes };
      };
      await using world = new Simulation({ ...options, configure });
      const systems = await formed(world, 3);
      world.pause(systems[1] as ClusterSystem, 8_000);
      await world.clock.advance(20_000);
      expect(areUnited(systems)).toBe(true);
    },
  );
});
