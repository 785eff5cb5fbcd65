import {
  type ClusterSystem,
  type DowningStrategy,
  downAll,
  keepMajority,
  keepOldest,
  leaseMajority,
  noDowning,
  SWIM_PRESETS,
  staticQuorum,
  timeoutDowning,
} from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { areUnited, Simulation, statusOf } from "../../../testkit/test/support/simulation.js";
import { seeds } from "../support/seeds.js";

/** As the page on failure detection states it, from the first probe or call that fails. */
const RESOLVED_MS = 20_000;

const host = (number: number) => [`10.0.0.${number}`];
const worldWith = (downing: DowningStrategy, seed = 1) =>
  new Simulation({ seed, leases: true, configure: (settings) => void Object.assign(settings, { downing }) });

/** Node 1 is the leader and the oldest, and the last one the youngest. */
async function formInOrder(world: Simulation, count: number): Promise<ClusterSystem[]> {
  const systems: ClusterSystem[] = await world.form(2);
  while (systems.length < count) {
    const next = await world.start();
    await world.join([next], systems[0] as ClusterSystem);
    systems.push(next);
    await world.united(systems);
  }
  await world.clock.advance(5_000);
  return systems;
}

/** Checks that the nodes that are still up are one cluster. @returns the numbers of the other ones */
function downed(systems: readonly ClusterSystem[]): number[] {
  const up = systems.filter((system) => statusOf(system, system) === "up");
  expect(areUnited(up)).toBe(true);
  return systems.flatMap((system, at) => (up.includes(system) ? [] : at + 1));
}

describe("a link that stays broken while other members reach both ends", () => {
  const strategies = [
    timeoutDowning(),
    keepMajority(),
    staticQuorum({ size: 2 }),
    keepOldest(),
    downAll(),
    leaseMajority(),
  ];

  it.each(strategies)("with $name, the younger end goes down in time, and no other node", async (strategy) => {
    for (const [from, to, direction] of [
      [2, 3, "both"],
      [1, 2, "both"],
      [1, 3, "one-way"],
      [3, 1, "one-way"],
    ] as const) {
      await using world = worldWith(strategy);
      const systems = await formInOrder(world, 3);
      world.network.cut(host(from), host(to), direction);
      for (const waitMs of [RESOLVED_MS, 40_000]) {
        await world.clock.advance(waitMs);
        expect(downed(systems), `${from} to ${to}, ${direction}`).toEqual([Math.max(from, to)]);
      }
    }
  });

  it.each([
    { links: "1-2 1-3 1-4", expected: [1] },
    { links: "2-3 2-5", expected: [2] },
    { links: "1-2 3-4", expected: [2, 4] },
    { links: "1-4 4-5 5-2", expected: [2, 4] },
    { links: "2-3 3-4 2-4", expected: [3, 4] },
  ])("of several links ($links), as few nodes go down as possible", async ({ links, expected }) => {
    await using world = worldWith(leaseMajority());
    const systems = await formInOrder(world, 7);
    for (const link of links.split(" ")) world.network.cut(host(Number(link[0])), host(Number(link[2])));
    await world.clock.advance(2 * RESOLVED_MS);
    expect(downed(systems)).toEqual(expected);
  });

  it("the node that goes down logs the other end", async () => {
    const lines: unknown[] = [];
    await using world = new Simulation({
      configure: (settings) => {
        settings.logger = { ...settings.logger, warn: (details, message) => lines.push({ message, ...details }) };
      },
    });
    const [, second] = await formInOrder(world, 3);
    world.network.cut(host(2), host(3));
    await world.clock.advance(RESOLVED_MS);
    const message = "the link to a member stays broken, so this node goes down";
    expect(lines[0]).toEqual({ message, peer: String(second?.cluster.self) });
  });

  it("with noDowning, and with a strategy that does not ask for it, no node goes down", async () => {
    for (const strategy of [noDowning(), { name: "own", decide: timeoutDowning().decide }]) {
      await using world = worldWith(strategy);
      const systems = await formInOrder(world, 3);
      world.network.cut(host(2), host(3));
      await world.clock.advance(3 * RESOLVED_MS);
      expect(downed(systems)).toEqual([]);
    }
  });

  it("with the preset wan, the link may be broken for longer", async () => {
    await using world = new Simulation({
      configure: (settings) => void Object.assign(settings, { failureDetector: SWIM_PRESETS.wan }),
    });
    const systems = await formInOrder(world, 3);
    world.network.cut(host(2), host(3));
    await world.clock.advance(55_000);
    expect(downed(systems)).toEqual([]);
    await world.clock.advance(15_000);
    expect(downed(systems)).toEqual([3]);
  });
});

it.each(seeds(3))("a link that breaks for ten seconds, again and again, costs no member (seed %i)", async (seed) => {
  await using world = worldWith(timeoutDowning(), seed);
  const systems = await formInOrder(world, 4);
  for (const direction of ["both", "one-way", "both", "one-way"] as const) {
    const heal = world.network.cut(host(seed), host(4), direction);
    await world.clock.advance(10_000);
    heal();
    await world.clock.advance(5_000);
  }
  expect(downed(systems)).toEqual([]);
});
