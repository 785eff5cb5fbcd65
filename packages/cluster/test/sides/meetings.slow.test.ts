import {
  type ClusterSettings,
  type ClusterSystem,
  keepMajority,
  leaseMajority,
  timeoutDowning,
} from "@rollcall/cluster";
import { staticDiscovery } from "@rollcall/static";
import { describe, expect, it } from "vitest";
import { seeds } from "../../../membership/test/support/seeds.js";
import { areUnited } from "../../../testkit/test/support/simulation.js";
import { cutOff, formed, hostsOf, isUp, worldWith } from "./support.js";

describe("two clusters that a partition has left", () => {
  it.each([undefined, "a shared secret of some length"])(
    "the smaller one shuts down, although only the larger one dials (secret: %s)",
    async (secret) => {
      const configure = (settings: ClusterSettings) => {
        settings.discovery = staticDiscovery(["10.0.0.1:7337"]);
        settings.secret = secret;
      };
      await using world = worldWith(timeoutDowning(), { configure });
      const larger = await formed(world, 7);
      const smaller = larger.splice(0, 3);
      const heal = cutOff(world, smaller);
      await world.clock.advance(20_000);
      heal();
      await world.clock.advance(60_000);
      expect([smaller.filter(isUp), areUnited(larger)]).toEqual([[], true]);
    },
  );

  it.each([
    { restarted: [4], on: "the larger side" },
    { restarted: [0, 1], on: "the smaller side" },
    { restarted: [0, 1, 4], on: "both sides" },
  ])("the larger one stays with all its nodes after restarts on $on", async ({ restarted }) => {
    for (const seed of seeds(3)) {
      await using world = worldWith(timeoutDowning(), { seed });
      const systems = await formed(world, 5);
      const heal = cutOff(world, systems.slice(0, 2));
      await world.clock.advance(20_000);
      for (const at of restarted) {
        systems[at] = await world.restart(systems[at] as ClusterSystem);
        await world.clock.advance(5_000 + 1_700 * seed);
      }
      heal();
      await world.clock.advance(60_000);
      expect(world.running, `seed ${seed}`).toEqual(expect.arrayContaining(systems.slice(2)));
      expect(areUnited(systems.slice(2)), `seed ${seed}`).toBe(true);
    }
  });

  it("the larger side keeps all its nodes whenever the network heals", async () => {
    for (let lastsMs = 1_500; lastsMs < 9_000; lastsMs += 300) {
      await using world = worldWith(timeoutDowning(), { seed: lastsMs });
      const larger = await formed(world, 5);
      const heal = cutOff(world, larger.splice(0, 2));
      await world.clock.advance(lastsMs);
      heal();
      await world.clock.advance(40_000);
      expect([larger.every(isUp), areUnited(world.running)], `after ${lastsMs} ms`).toEqual([true, true]);
    }
  });

  it("a node with the default strategy does not down a majority that has not decided yet", async () => {
    await using world = worldWith(keepMajority());
    const members = await formed(world, 4);
    const configure = (settings: ClusterSettings) => {
      settings.downing = timeoutDowning();
    };
    const worker = await world.start({ configure });
    await world.united([...members, worker]);
    await world.clock.advance(10_000);
    const heal = cutOff(world, [worker]);
    await world.clock.until(() => worker.cluster.membership.size === 1, 11_000);
    heal();
    await world.clock.advance(60_000);
    expect([isUp(worker), areUnited(members)]).toEqual([false, true]);
  });
});

it.each([timeoutDowning(), keepMajority(), leaseMajority()])(
  "with $name, a ring is resolved in time",
  async (strategy) => {
    await using world = worldWith(strategy);
    const systems = await formed(world, 5);
    const ring = hostsOf(systems);
    for (const [at, host] of ring.entries()) world.network.cut([host], [ring[(at + 2) % 5] as string]);
    // Each link is probed within five seconds.
    await world.clock.advance(25_000);
    const left = systems.filter(isUp);
    expect([left.length, areUnited(left)]).toEqual([2, true]);
  },
);

describe("settings that have to be the same on all nodes", () => {
  it.each<[string, (settings: ClusterSettings) => unknown]>([
    ["downing", (settings) => Object.assign(settings, { downing: timeoutDowning() })],
    ["downing", (settings) => Object.assign(settings, { downing: keepMajority({ tieBreak: "nobody" }) })],
    ["failureDetector", ({ failureDetector }) => Object.assign(failureDetector, { suspicionMaxMs: 9_000 })],
    ["formation.minimumMembers", ({ formation }) => Object.assign(formation, { minimumMembers: 3 })],
    ["formation.lease", ({ formation }) => Object.assign(formation, { lease: true })],
    ["leadership.minimumMembers", ({ leadership }) => Object.assign(leadership, { minimumMembers: 1 })],
    ["lease", (settings) => Object.assign(settings, { lease: undefined })],
    ["admission", (settings) => Object.assign(settings, { admission: () => true })],
  ])("each node warns once if %s differs, and the nodes work together", async (setting, configure) => {
    const warned: string[] = [];
    await using world = worldWith(keepMajority(), {
      configure: (settings) => {
        const warn = (details: object) =>
          "setting" in details && warned.push(`${settings.node.host} ${details.setting}`);
        settings.logger = { ...settings.logger, warn };
      },
    });
    const members = await formed(world, 3);
    expect([warned, members[0].cluster.explain().differentSettings]).toEqual([[], undefined]);
    const other = await world.start({ configure });
    await world.united([...members, other]);
    await world.clock.advance(20_000);
    expect(warned.sort()).toEqual(hostsOf([...members, other]).map((host) => `${host} settings.${setting}`));
    expect(members[0].cluster.explain().differentSettings).toMatchObject([
      { setting, nodes: [`${other.cluster.self}`] },
    ]);
  });
});
