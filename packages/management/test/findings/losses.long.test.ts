import type { ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { pictureFrom } from "../support/picture.js";
import { ManagedCluster } from "../support/world.js";

const said = (world: SimulatedCluster, system: ClusterSystem) =>
  findAll(pictureFrom(world, system)).map(({ what }) => what.replace(/(\d+ \w+, )?\d\d:\d\d:\d\d/, "TIME"));
const ended = ({ cluster }: ClusterSystem) =>
  `The process of ${cluster.self.address} ended at TIME without leaving the cluster.`;

/** Three nodes with a fixed list, which still has the addresses of those that are gone. */
async function threeListed(world: SimulatedCluster) {
  const discovery = inMemoryDiscovery([1, 2, 3].map((number) => `10.0.0.${number}:7337`));
  const start = () => world.start({ configure: (settings) => Object.assign(settings, { discovery, announce: false }) });
  const systems = [await start(), await start(), await start()] as const;
  await world.clock.advance(10_000);
  return systems;
}

describe("the findings on members that are gone", () => {
  it("name each of two crashes, and do not say that the survivor has formed a cluster alone", async () => {
    await using world = new SimulatedCluster({ seed: 1 });
    const [a, b, c] = await threeListed(world);
    for (const system of [b, c]) {
      world.kill(system);
      await world.clock.advance(10_000);
    }
    expect(said(world, a)).toEqual([ended(c), ended(b)]);
  });

  it("say that two processes have ended, and not that the survivor is cut off", async () => {
    await using world = new SimulatedCluster({ seed: 1 });
    const [a, b, c] = await threeListed(world);
    for (const system of [b, c]) world.kill(system);
    const lost = () => [...a.cluster.membership].filter(({ reachability }) => reachability === "unreachable");
    await world.clock.until(() => lost().length === 2);
    expect(said(world, a)).toEqual(["2 processes have ended: 10.0.0.2:7337 and 10.0.0.3:7337."]);
  });

  it("tell a paused process from a partition while its address is listed", async () => {
    await using world = new SimulatedCluster({ seed: 3 });
    const [a, b, c] = await threeListed(world);
    world.pause(b, 130_000);
    await world.clock.advance(60_000);
    world.network.partition(["10.0.0.1"], [c.cluster.self.host]);
    await world.clock.advance(60_000);
    expect(findAll(pictureFrom(world, a)).map(({ todo }) => todo)).toEqual([
      expect.stringContaining("the network is partitioned"),
      expect.stringContaining("probably paused or blocked"),
    ]);
    await world.clock.advance(20_000);
  });

  it("are none after a scale-down to one node whose list still has the others", async () => {
    await using world = new SimulatedCluster({ seed: 2 });
    const [a, b, c] = await threeListed(world);
    await world.clock.settle(Promise.all([b.shutdown(), c.shutdown()]));
    await world.clock.advance(60_000);
    expect(said(world, a)).toEqual([]);
  });

  it("are no problems at any moment of rolling restarts that change all addresses", async () => {
    await using world = new ManagedCluster();
    const systems: ClusterSystem[] = await world.form(5);
    const problems = new Set<string>();
    const watch = async () => {
      for (let step = 0; step < 20; step++) {
        await world.clock.advance(step);
        for (const system of systems.filter(({ cluster }) => cluster.situation.code === "UP"))
          for (const { severity, what } of findAll(pictureFrom(world, system)))
            if (severity !== "notice") problems.add(what);
      }
    };
    for (let round = 0; round < 10; round++) {
      const leaving = systems.shift()?.shutdown();
      systems.push(await world.start());
      await watch();
      await world.clock.settle(Promise.all([leaving, systems.at(-1)?.cluster.joined()]));
    }
    expect([...problems]).toEqual([]);
  });

  it("let one new member replace one lost member, and none if it replaces one that has left", async () => {
    await using world = new ManagedCluster();
    const [a, b, c] = await world.form(4);
    world.kill(b);
    await world.clock.advance(10_000);
    await world.clock.settle(c.shutdown());
    await world.start();
    await world.clock.advance(10_000);
    expect(said(world, a)).toEqual([ended(b)]);
    await world.start();
    await world.clock.advance(10_000);
    expect(said(world, a)).toEqual(["1 member crashed or stopped responding in the last hour."]);
  });

  it("tell a member that was downed by a program from a crash, and the downed node reports only its removal", async () => {
    await using world = new ManagedCluster();
    const [a, b] = await world.form(3);
    const { address } = b.cluster.self;
    a.cluster.down(b.cluster.self);
    await world.clock.advance(10_000);
    expect(said(world, a)).toEqual([`${address} was downed at TIME, although other members reached it.`]);
    world.manage([b]);
    const [cluster, { nodes }] = [(await world.ask(b, "/members")).report, (await world.ask(b, "/nodes")).report];
    expect(findAll({ cluster, reports: nodes, leftOut: 0 })).toMatchObject([
      { severity: "critical", what: `${address} was removed from the cluster.` },
    ]);
  });
});

it("a node with a wrong secret reports that it is refused, and does not blame the members", async () => {
  await using world = new SimulatedCluster({ seed: 4, discovery: true });
  const start = (secret: string) => world.start({ configure: (settings) => Object.assign(settings, { secret }) });
  await Promise.all([1, 2].map(() => start("the secret of this cluster")));
  const stranger = await start("the secret of another cluster");
  await world.clock.advance(10_000);
  expect(said(world, stranger)).toEqual([expect.stringMatching(/^10\.0\.0\.3:7337 .* the listed ones refuse it\.$/)]);
});
