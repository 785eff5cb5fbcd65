import { type ClusterSystem, keepMajority, keepOldest, leaseMajority } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import { cutOff, formed, worldWith } from "./support.js";

const WORLDS = {
  leaseMajority: () => worldWith(leaseMajority()),
  keepMajority: () => worldWith(keepMajority()),
  keepOldest: () => worldWith(keepOldest()),
  "a backend": () => new Simulation({ backend: true, retransmits: true }),
};

/** Records when the instances of one singleton start and stop. */
function singletonIn({ clock }: Simulation) {
  const [starts, stops]: [number[], number[]] = [[], []];
  class Owned extends DistributedActor.with("work") {
    work(): void {}
    onActivate(): void {
      starts.push(clock.now());
    }
    override onStop(): void {
      stops.push(clock.now());
    }
  }
  return { starts, stops, hostOn: (system: ClusterSystem) => void system.singleton.host("owned", Owned) };
}

/** Blocks a process again and again for two minutes. */
function throttle(world: Simulation, system: ClusterSystem, blockMs: number, gapMs = 100): void {
  for (let at = blockMs * world.random(); at < 120_000; at += blockMs + gapMs * (0.5 + world.random())) {
    world.clock.schedule(at, () => void (world.isRunning(system) && world.pause(system, blockMs)));
  }
}

describe("throttled nodes", () => {
  it.each([
    ["leaseMajority", 7, 16, 300],
    ["keepMajority", 5, 12, 300],
    ["keepOldest", 12, 14, 800],
    ["a backend", 5, 12, 900],
  ] as const)(
    "with %s, %i of %i nodes that are cut off stop their singleton in time, in spite of blocks of %i ms",
    async (strategy, cut, size, blockMs) => {
      await using world = WORLDS[strategy]();
      const systems = await formed(world, size);
      const side = systems.slice(-cut);
      const { hostOn, starts, stops } = singletonIn(world);
      hostOn(side[0] as ClusterSystem);
      await world.clock.until(() => starts.length === 1);
      for (const system of side) throttle(world, system, blockMs);
      await world.clock.advance(8_000);
      cutOff(world, side);
      const cutAt = world.clock.now();
      hostOn(systems[0]);
      await world.clock.until(() => starts.length === 2 && stops.length === 1);
      expect(Number(stops[0]) - cutAt).toBeLessThan(8_500);
      expect(Number(starts[1]) - Number(stops[0])).toBeGreaterThan(1_000);
    },
  );

  it.each([5, 0.3])(
    "one of two nodes stops its singleton in time with only %f ms between its blocks",
    async (gapMs) => {
      for (let cutAfterMs = 8_000; cutAfterMs < 12_000; cutAfterMs += 700) {
        await using world = WORLDS.leaseMajority();
        const [next, owner] = (await formed(world, 2)) as [ClusterSystem, ClusterSystem];
        const { hostOn, starts, stops } = singletonIn(world);
        hostOn(owner);
        await world.clock.until(() => starts.length === 1);
        throttle(world, owner, 950, gapMs);
        await world.clock.advance(cutAfterMs);
        cutOff(world, [owner]);
        hostOn(next);
        await world.clock.until(() => starts.length === 2 && stops.length === 1);
        expect(Number(starts[1]) - Number(stops[0])).toBeGreaterThan(1_000);
      }
    },
  );

  it.each([20, 100, 150, 200, 250, 300])(
    "a node that is cut off goes down with %i ms between its blocks",
    async (gapMs) => {
      await using world = WORLDS.keepMajority();
      const [owner] = await formed(world, 4);
      const { hostOn, starts } = singletonIn(world);
      hostOn(owner);
      await world.clock.until(() => starts.length === 1);
      throttle(world, owner, 300, gapMs);
      await world.clock.advance(5_000);
      cutOff(world, [owner]);
      await world.clock.advance(110_000);
      expect(world.isRunning(owner)).toBe(false);
    },
  );

  it("throttled nodes that reach each other are not suspended", async () => {
    await using world = WORLDS.leaseMajority();
    const systems = await formed(world, 8);
    const { hostOn, starts, stops } = singletonIn(world);
    hostOn(systems[0]);
    await world.clock.until(() => starts.length === 1);
    for (const system of systems) throttle(world, system, 700);
    for (let ms = 0; ms < 20_000; ms += 200) {
      await world.clock.advance(200);
      expect(systems.flatMap(({ cluster }) => cluster.explain().downing.suspended ?? [])).toEqual([]);
    }
    expect(stops).toEqual([]);
  });
});

it("a large cluster that has just formed takes over the singleton of a silent node within 12 s", async () => {
  await using world = WORLDS.leaseMajority();
  const systems = await world.startMany(60);
  await world.united(systems);
  const [next, owner] = systems.slice(-2) as [ClusterSystem, ClusterSystem];
  const { hostOn, starts } = singletonIn(world);
  hostOn(owner);
  await world.clock.advance(6_000);
  // Nodes in bad health would probe slowly, and find a silent node in time only by chance.
  expect(new Set(systems.map(({ cluster }) => cluster.explain().failureDetector.localHealth))).toEqual(new Set([0]));
  cutOff(world, [owner]);
  hostOn(next);
  await world.clock.advance(12_000);
  expect(starts).toHaveLength(2);
});
