import { type ClusterSettings, type ClusterSystem, quietLogger } from "@rollcall/cluster";
import { inMemoryDiscovery, map } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { areUnited, Simulation } from "../../../testkit/test/support/simulation.js";

const addressOf = ({ cluster }: ClusterSystem) => cluster.explain().address;
const hostOf = (n: number) => `10.0.0.${n}`;
const numbers = (count: number) => Array.from({ length: count }, (_, at) => at + 1);

/** Starts a node on a host. It may advertise another port than the one on which it listens. */
async function start(world: Simulation, n: number, configure: (settings: ClusterSettings) => void, port = 7337) {
  const warnings: string[] = [];
  const system = await world.start({
    host: hostOf(n),
    configure(settings) {
      Object.assign(settings.node, { port, bindPort: 7337 });
      settings.logger = { ...quietLogger, warn: (_, message) => void warnings.push(message) };
      configure(settings);
    },
  });
  return Object.assign(system, { warnings });
}

const listing = (count: number) => (settings: ClusterSettings) => {
  settings.discovery = inMemoryDiscovery(numbers(count).map((n) => `${hostOf(n)}:7337`));
  settings.announce = false;
};

async function resetAll(world: Simulation, count: number): Promise<void> {
  for (const a of numbers(count)) for (const b of numbers(a - 1)) world.network.breakConnections(hostOf(a), hostOf(b));
  await world.clock.advance(60_000);
}

describe("an advertised address that does not answer", () => {
  it.each([3, 12])("is reported by all of %i nodes, which survive a reset of all connections", async (count) => {
    await using world = new Simulation();
    const nodes = await Promise.all(numbers(count).map((n) => start(world, n, listing(count), 9999)));
    await world.united(nodes, 30_000);
    await world.clock.advance(15_000);
    for (const node of nodes) {
      const self = node.cluster.self.toString();
      expect(addressOf(node)?.unanswered.filter((each) => each.node === self)).toHaveLength(count - 1);
      expect(node.warnings.filter((line) => line.startsWith("another node cannot reach"))).toHaveLength(1);
      expect(node.warnings).toContain("a member does not respond at its advertised address");
    }
    expect(addressOf(nodes[0]!)?.unanswered).toContainEqual({
      node: nodes[1]?.cluster.self.toString(),
      dialledBy: nodes[0]?.cluster.self.toString(),
      reason: expect.stringContaining("10.0.0.2:9999"),
      usedInstead: "10.0.0.2:7337",
    });
    await resetAll(world, count);
    expect(areUnited(nodes)).toBe(true);
  });

  it("is replaced with the listed address of the node's id", async () => {
    await using world = new Simulation();
    const discovery = map(inMemoryDiscovery(), (instance) => ({ ...instance, port: 7337 }));
    const configure = (settings: ClusterSettings) => void Object.assign(settings, { discovery });
    const nodes = await Promise.all(numbers(6).map((n) => start(world, n, configure, 9999)));
    await world.united(nodes);
    await resetAll(world, 6);
    expect(areUnited(nodes)).toBe(true);
  });

  it("is no longer reported on either node when it answers", async () => {
    await using world = new Simulation();
    world.network.alias("listed", hostOf(2));
    // As a name that has not reached DNS yet.
    world.network.alias(hostOf(2), "10.9.9.9");
    const nodes = [await start(world, 1, () => {}), await start(world, 2, () => {})];
    await world.clock.settle(nodes[0]!.cluster.join("listed:7337"));
    const counts = () => nodes.map((node) => addressOf(node)?.unanswered.length);
    await world.clock.advance(10_000);
    expect(counts()).toEqual([1, 1]);
    world.network.alias(hostOf(2), hostOf(2));
    await world.clock.advance(31_000);
    expect(counts()).toEqual([0, 0]);
  });

  it("does not hide the crash of a node", async () => {
    await using world = new Simulation();
    const nodes = await Promise.all(numbers(3).map((n) => start(world, n, listing(3), 9999)));
    await world.united(nodes);
    await world.clock.advance(10_000);
    world.kill(nodes[2]!);
    await world.united(nodes.slice(0, 2), 20_000);
    expect(JSON.stringify(addressOf(nodes[0]!))).not.toContain(hostOf(3));
  });
});

describe("a listed name of a node whose advertised address answers", () => {
  const named = async (world: Simulation, count: number) => {
    for (const n of numbers(count)) world.network.alias(`node-${n}`, hostOf(n));
    const configure = (settings: ClusterSettings) => {
      settings.discovery = inMemoryDiscovery(numbers(count).map((n) => `node-${n}:7337`));
      settings.announce = false;
    };
    const nodes = await Promise.all(numbers(count).map((n) => start(world, n, configure)));
    await world.united(nodes);
    return nodes;
  };

  it("causes no report, not even if the node crashes before the check", async () => {
    await using world = new Simulation();
    const [crashed, ...nodes] = await named(world, 4);
    world.kill(crashed!);
    await world.clock.advance(60_000);
    expect(nodes.flatMap(({ warnings }) => warnings)).toEqual(Array(3).fill(expect.stringMatching(/^lost a member/)));
    expect(nodes.flatMap((node) => addressOf(node)?.unanswered)).toEqual([]);
  });

  it.each([3, 20])("costs about one dial a minute at rest with %i nodes", async (count) => {
    await using world = new Simulation();
    await named(world, count);
    await world.clock.advance(180_000);
    const before = world.network.dials.get(hostOf(1)) ?? 0;
    await world.clock.advance(300_000);
    expect((world.network.dials.get(hostOf(1)) ?? 0) - before).toBeLessThanOrEqual(7);
  });
});

describe("a listed virtual IP", () => {
  const balanced = (settings: ClusterSettings) => {
    settings.discovery = inMemoryDiscovery(["orders:7337"]);
    settings.announce = false;
  };

  it("is dialled again after it has led each node to itself", async () => {
    await using world = new Simulation();
    const nodes: ClusterSystem[] = [];
    for (const n of [1, 2]) {
      world.network.alias("orders", hostOf(n));
      nodes.push(await start(world, n, balanced));
      await world.clock.advance(50);
      expect(nodes.at(-1)?.cluster.explain().join.situation.code).toBe("ONLY_SELF_LISTED");
    }
    await world.united(nodes, 4_000);
  });

  it("merges groups that it has led to each other before", async () => {
    await using world = new Simulation();
    const nodes: ClusterSystem[] = [];
    for (const pair of [1, 3]) {
      world.network.alias("orders", hostOf(pair));
      if (pair === 3) world.network.cut([hostOf(1), hostOf(2)], [hostOf(3), hostOf(4)]);
      nodes.push(await start(world, pair, balanced), await start(world, pair + 1, balanced));
      await world.united(nodes.slice(-2));
    }
    world.network.heal();
    world.network.alias("orders", hostOf(1));
    await world.united(nodes, 90_000);
  });
});

describe("another node id at the address of this node", () => {
  const SAME = "another node announces the same address as this one";
  const other = { host: hostOf(1), port: 7337, id: "00000000000000ab", metadata: { system: "test" } };

  it("is reported once, and this node announces itself again for the other one to see", async () => {
    await using world = new Simulation();
    const discovery = inMemoryDiscovery();
    const node = await start(world, 1, (settings) => void Object.assign(settings, { discovery }));
    await world.clock.advance(1_000);
    await discovery.announce(other);
    await world.clock.advance(3_500);
    expect(discovery.listing).toMatchObject([{ id: node.cluster.self.id }]);
    await discovery.announce(other);
    await world.clock.advance(120_000);
    expect(node.warnings.filter((line) => line === SAME)).toHaveLength(1);
    expect(addressOf(node)?.shared).toMatchObject({ code: "SAME_ADDRESS", nodeId: other.id });
    expect(node.cluster.explain().join.situation.message).toContain("settings.node.host");
  });

  it("is also told to a node that comes after this one has reported it, but not without end", async () => {
    await using world = new Simulation();
    const discovery = inMemoryDiscovery();
    const node = await start(world, 1, (settings) => void Object.assign(settings, { discovery }));
    await world.clock.advance(1_000);
    const late = { ...other, id: "00000000000000cd" };
    const listed: unknown[] = [];
    for (const announcement of [other, late, late, late]) {
      await discovery.announce(announcement);
      await world.clock.advance(3_500);
      listed.push(discovery.listing[0]?.id);
    }
    const { id } = node.cluster.self;
    expect(listed).toEqual([id, id, id, late.id]);
  });

  it("is not reported if it is that of a crashed predecessor, even if that is listed first until it expires", async () => {
    await using world = new Simulation();
    const discovery = inMemoryDiscovery([other]);
    const node = await start(world, 1, (settings) => void Object.assign(settings, { discovery }));
    await world.clock.advance(45_000);
    discovery.set([]);
    await world.clock.advance(120_000);
    expect(node.warnings).not.toContain(SAME);
  });
});

describe("the settings of a simulated node", () => {
  it.each(["auto", "10.0.0.0/8", { family: 6 } as const])("may have the host %j", async (host) => {
    await using world = new Simulation();
    const node = await start(world, 1, (settings) => {
      settings.node.host = host;
    });
    expect(node.cluster.self.host).toBe(hostOf(1));
  });
});
