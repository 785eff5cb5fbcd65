import type { ClusterSystem } from "@rollcall/cluster";
import { DiscoveryError, defineDiscovery, inMemoryDiscovery } from "@rollcall/core";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { pictureFrom } from "../support/picture.js";

const hostOf = (number: number) => `10.0.0.${number}`;
const addressOf = (number: number) => `${hostOf(number)}:7337`;
const hosts = (...numbers: readonly number[]) => numbers.map(hostOf);

/** A cluster of five nodes that all know each other's addresses. */
async function fiveNodes(world: SimulatedCluster, secret?: string): Promise<readonly ClusterSystem[]> {
  const discovery = inMemoryDiscovery([1, 2, 3, 4, 5].map(addressOf));
  const configure = (settings: { discovery: unknown; secret: unknown }) => {
    settings.discovery = discovery;
    settings.secret = secret;
  };
  const systems: ClusterSystem[] = [];
  for (let number = 1; number <= 5; number++) systems.push(await world.start({ configure }));
  await world.clock.settle(Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: 5 }))));
  await world.clock.advance(5_000);
  return systems;
}

describe("the findings on a cluster", () => {
  it("are none in a healthy cluster", async () => {
    await using world = new SimulatedCluster({ seed: 1 });
    const [first] = await fiveNodes(world);
    expect(findAll(pictureFrom(world, first as ClusterSystem))).toEqual([]);
  });

  it("name a member whose advertised address does not answer, on that member and on the others", async () => {
    await using world = new SimulatedCluster({ seed: 1 });
    const wrong = await world.start({ configure: ({ node }) => Object.assign(node, { port: 9999, bindPort: 7337 }) });
    const other = await world.start();
    await world.clock.settle(other.cluster.join(addressOf(1)));
    await world.clock.advance(10_000);
    const what = "A member does not respond at its advertised address: 10.0.0.1:9999.";
    for (const system of [wrong, other])
      expect(findAll(pictureFrom(world, system))).toMatchObject([{ severity: "warning", what }]);
  });

  it("begin with an address that another node announces too", async () => {
    await using world = new SimulatedCluster({ seed: 1 });
    const discovery = inMemoryDiscovery();
    const system = await world.start({ configure: (settings) => Object.assign(settings, { discovery }) });
    await world.clock.advance(1_000);
    await discovery.announce({ host: hostOf(1), port: 7337, id: "00000000000000ab", metadata: { system: "test" } });
    await world.clock.advance(5_000);
    expect(findAll(pictureFrom(world, system))[0]?.what).toContain(`announces the address of ${addressOf(1)}`);
  });

  it("name a process that has ended, because its machine still refuses connections", async () => {
    await using world = new SimulatedCluster({ seed: 2 });
    const [first, , third] = (await fiveNodes(world)) as [ClusterSystem, ClusterSystem, ClusterSystem];
    world.kill(third);
    await world.clock.until(() => first.cluster.membership.at(third.cluster.self)?.reachability === "unreachable");
    const [finding] = findAll(pictureFrom(world, first));
    expect(finding).toMatchObject({ severity: "critical", what: `The process of ${addressOf(3)} has ended.` });
  });

  it.each([
    ["kill", false],
    ["powerOff", true],
  ] as const)(
    "blame the network for a member that reports, although it looks as after %s: %s",
    async (fault, blames) => {
      await using world = new SimulatedCluster({ seed: 2 });
      const [first, , third] = (await fiveNodes(world)) as [ClusterSystem, ClusterSystem, ClusterSystem];
      const own = { node: String(third.cluster.self), explanation: third.cluster.explain() };
      world[fault](third);
      await world.clock.until(() => first.cluster.membership.at(third.cluster.self)?.reachability === "unreachable");
      const picture = pictureFrom(world, first);
      const reports = picture.reports.map((report) => (report.node === own.node ? own : report));
      const problems = findAll({ ...picture, reports }).filter(({ severity }) => severity !== "notice");
      expect(problems.map(({ code }) => code)).toEqual(blames ? ["MEMBER_PARTLY_REACHABLE"] : []);
    },
  );

  it("tell a process that has ended from a machine that is off", async () => {
    await using world = new SimulatedCluster({ seed: 10 });
    const [first, , third, fourth] = (await fiveNodes(world)) as [
      ClusterSystem,
      ClusterSystem,
      ClusterSystem,
      ClusterSystem,
    ];
    const isLost = ({ cluster: { self } }: ClusterSystem) =>
      first.cluster.membership.at(self)?.reachability === "unreachable";
    world.powerOff(third);
    await world.clock.until(() => isLost(third));
    world.kill(fourth);
    await world.clock.until(() => isLost(fourth));
    expect(findAll(pictureFrom(world, first)).map(({ what }) => what)).toEqual([
      `No member reaches ${addressOf(3)}.`,
      `The process of ${addressOf(4)} has ended.`,
    ]);
  });

  it.each([
    ["the larger side", 0, `2 of 5 members cannot be reached: ${addressOf(4)} and ${addressOf(5)}.`],
    [
      "the smaller side",
      4,
      `3 of 5 members cannot be reached: ${[1, 2, 3]
        .map(addressOf)
        .join(", ")
        .replace(/, (?!.*, )/, " and ")}.`,
    ],
  ])("name the members beyond a partition on %s", async (_side, index, what) => {
    await using world = new SimulatedCluster({ seed: 3 });
    const systems = await fiveNodes(world);
    const observer = systems[index] as ClusterSystem;
    world.network.partition(hosts(1, 2, 3), hosts(4, 5));
    const lost = () =>
      [...observer.cluster.membership].filter((member) => member.reachability === "unreachable").length;
    await world.clock.until(() => lost() === (index === 0 ? 2 : 3));
    expect(findAll(pictureFrom(world, observer))[0]).toMatchObject({ severity: "critical", what });
  });

  it.each(["both", "one-way"] as const)("name two members whose link is broken (%s)", async (direction) => {
    const what = `The link between ${addressOf(3)} and ${addressOf(4)} is broken.`;
    await using world = new SimulatedCluster({ seed: 6 });
    const [first] = await fiveNodes(world);
    world.network.cut(hosts(3), hosts(4), direction);
    // Later, one end of the link goes down.
    await world.clock.advance(12_000);
    expect(findAll(pictureFrom(world, first as ClusterSystem))[0]).toMatchObject({ severity: "warning", what });
  });

  it("still mention a member after it has been removed, but not one that has left", async () => {
    await using world = new SimulatedCluster({ seed: 7 });
    const [first, second, third] = (await fiveNodes(world)) as [ClusterSystem, ClusterSystem, ClusterSystem];
    world.kill(third);
    await world.clock.settle(second.shutdown());
    await world.clock.until(() => first.cluster.membership.size === 3);
    const findings = findAll(pictureFrom(world, first));
    expect(findings).toEqual([expect.objectContaining({ severity: "warning" })]);
    expect(findings[0]?.what).toMatch(/^The process of 10\.0\.0\.3:7337 ended at \d\d:\d\d:\d\d without leaving/);
  });

  it("warn of a second cluster when both sides of a partition continue", async () => {
    await using world = new SimulatedCluster({ seed: 8 });
    const [first] = (await fiveNodes(world)) as [ClusterSystem];
    world.network.partition(hosts(1, 2, 3), hosts(4, 5));
    await world.clock.until(() => first.cluster.membership.size === 3);
    const [finding] = findAll(pictureFrom(world, first));
    expect(finding?.what).toMatch(/^10\.0\.0\.4:7337 and 10\.0\.0\.5:7337 stopped responding before/);
    expect(finding?.todo).toContain("second cluster");
  });

  it("say that a node is refused, and what to do about it", async () => {
    await using world = new SimulatedCluster({ seed: 4 });
    const [first] = await fiveNodes(world, "the secret of this cluster");
    const discovery = inMemoryDiscovery([addressOf(1)]);
    await world.start({
      configure(settings) {
        settings.discovery = discovery;
        settings.secret = "the secret of another cluster";
      },
    });
    await world.clock.advance(5_000);
    const [finding] = findAll(pictureFrom(world, first as ClusterSystem));
    expect(finding?.severity).toBe("warning");
    expect(finding?.what).toMatch(/^A node at 10\.0\.0\.6 cannot join: /);
    expect(finding?.todo).toContain("settings.secret");
  });

  it("name an error of the discovery at once, although the node is starting", async () => {
    await using world = new SimulatedCluster({ seed: 5 });
    const lookup = () => Promise.reject(new DiscoveryError("MISCONFIGURED", "nodes.json is not JSON"));
    const alone = await world.start({
      configure(settings) {
        settings.discovery = defineDiscovery({ name: "list", lookup });
      },
    });
    await world.clock.advance(2_000);
    const [finding] = findAll(pictureFrom(world, alone));
    expect(finding).toMatchObject({ severity: "critical", todo: expect.stringContaining("nodes.json is not JSON.") });
  });

  it("say that a node is starting, and later why it is alone", async () => {
    await using world = new SimulatedCluster({ seed: 5 });
    const discovery = inMemoryDiscovery([addressOf(1), addressOf(9)]);
    const alone = await world.start({
      configure(settings) {
        settings.discovery = discovery;
      },
    });
    await world.clock.advance(20_000);
    expect(findAll(pictureFrom(world, alone))).toMatchObject([{ severity: "warning", code: "NODE_NOT_UP" }]);
    await world.clock.advance(40_000);
    const [finding] = findAll(pictureFrom(world, alone));
    expect(finding).toMatchObject({
      severity: "critical",
      what: `${addressOf(1)} has found no other members: none of the listed ones responds.`,
      todo: expect.stringMatching(/^Start the listed nodes.*TCP ports.*bridged containers/),
    });
  });
});
