import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { DiscoveryError, type InMemoryDiscovery, inMemoryDiscovery, type ServiceDiscovery } from "@rollcall/core";
import { shuffled } from "@rollcall/core/adapter";
import { seededRandom } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { forAllSeeds, forEachSeed } from "../../../membership/test/support/seeds.js";
import { record, Simulation, seen } from "../../../testkit/test/support/simulation.js";
import { defaultSettings } from "../../src/setting-rules.js";

const NODES = 5;

const formation =
  (guard: Partial<ClusterSettings["formation"]>) =>
  (settings: ClusterSettings): void => {
    Object.assign(settings.formation, guard);
  };

const allNodes = Array.from({ length: NODES }, (_, at) => ({ host: `10.0.0.${at + 1}`, port: 7337 }));

/**
 * Starts five nodes within a second, each with its own view of the registry: first an empty one, then random parts,
 * and the complete list within two seconds.
 *
 * @returns the nodes that were the first of a cluster in any view: one per cluster
 */
async function startWithPartialListings(seed: number, minimumMembers: number): Promise<Set<string>> {
  await using world: Simulation = new Simulation({
    seed,
    latencyMs: [0.5, 20],
    configure: formation({ minimumMembers }),
  });
  const random = seededRandom(`${seed} listings`);
  const systems: ClusterSystem[] = [];
  const events: ReturnType<typeof record>[] = [];
  for (const { host } of allNodes) {
    await world.clock.advance(random() * 200);
    const discovery = inMemoryDiscovery([]);
    const configure = (settings: ClusterSettings) => {
      settings.discovery = discovery;
      settings.announce = false;
    };
    for (let views = 0; views < 4; views++) {
      const partial = allNodes.filter(() => random() < 0.3);
      world.clock.schedule(random() * 2_000, () => discovery.set(partial));
    }
    world.clock.schedule(2_000, () => discovery.set(allNodes));
    const system = await world.start({ host, configure });
    systems.push(system);
    events.push(record(system));
  }
  await world.united(systems, 60_000);
  await world.clock.advance(5_000);
  const firsts = events.flat().flatMap((event) => {
    return event.kind === "membership" && event.member.upNumber === 1 ? [event.member.node.id] : [];
  });
  return new Set(firsts);
}

describe("five nodes that start at once with late and partial listings", () => {
  it("they never form two clusters if the first one needs three members", async () => {
    await forEachSeed(100, async (seed) => {
      expect((await startWithPartialListings(seed, 3)).size).toBe(1);
    });
  });

  it("they sometimes form two clusters if two members are enough, and these merge", async () => {
    const clusters: number[] = [];
    await forAllSeeds(30, async (seed) => {
      clusters.push((await startWithPartialListings(seed, 1)).size);
    });
    expect(Math.max(...clusters)).toBeGreaterThan(1);
  });
});

/**
 * Starts five nodes at once, and splits the network at a random time while they find each other or become up.
 *
 * @returns the nodes that were the first of a cluster in any view, and whether one side continued the cluster of the
 * other
 */
async function startAndSplit(seed: number): Promise<{ firsts: Set<string>; wentOn: boolean }> {
  const configure = (settings: ClusterSettings) => {
    formation({ minimumMembers: 3 })(settings);
    settings.discovery = inMemoryDiscovery(allNodes);
    settings.announce = false;
  };
  await using world: Simulation = new Simulation({ seed, latencyMs: [0.5, 20], configure });
  const random = seededRandom(`${seed} split`);
  const systems = await Promise.all(allNodes.map(({ host }) => world.start({ host })));
  const events = systems.map(record);
  await world.clock.advance(30 + random() * 150);
  const hosts = shuffled(
    allNodes.map(({ host }) => host),
    random,
  );
  const heal = world.network.cut(hosts.slice(0, 2), hosts.slice(2));
  await world.clock.advance(20_000);
  heal();
  await world.clock.advance(60_000);
  const given = events.flat().flatMap((event) => {
    return event.kind === "membership" && event.from === "joining" && event.to === "up" ? [event.member] : [];
  });
  const named = (upNumber: number) => given.filter((member) => member.upNumber === upNumber).map(({ node }) => node.id);
  return { firsts: new Set(named(1)), wentOn: given.some(({ upNumber }) => upNumber > NODES) };
}

describe("five nodes that start at once and are split before they have formed a cluster", () => {
  it("they form one cluster, which continues on the side of the majority", async () => {
    let wentOn = 0;
    await forAllSeeds(60, async (seed) => {
      const outcome = await startAndSplit(seed);
      expect(outcome.firsts.size).toBeLessThanOrEqual(1);
      if (outcome.wentOn) wentOn++;
    });
    expect(wentOn).toBeGreaterThan(0);
  });
});

describe("a cluster that does not exist yet", () => {
  it("explain() gives the reason until enough members are reachable to form a cluster", async () => {
    await using world = new Simulation({ configure: formation({ minimumMembers: 3 }) });
    const [a, b, c] = await world.startMany(3);
    await world.join([b], a);
    await world.clock.advance(30_000);
    expect([a, b].map(seen)).toEqual(Array(2).fill("1 joining, 2 joining"));
    expect(a.cluster.explain().situation).toEqual({
      code: "AWAITING_FORMATION",
      message: expect.stringContaining("2 of 3 members needed to form a cluster are reachable"),
    });
    expect(b.cluster.explain().situation.code).toBe("AWAITING_LEADER");
    await world.join([c], b);
    await world.united([a, b, c]);
    expect(a.cluster.explain().situation.code).toBe("UP");
  });

  it("a single node waits for other members even if it may lead alone", async () => {
    await using world = new Simulation({
      configure: (settings) => {
        formation({ minimumMembers: 3 })(settings);
        settings.leadership.minimumMembers = 1;
      },
    });
    const [a] = await world.startMany(1);
    await world.clock.advance(5_000);
    expect(a.cluster.explain().situation).toEqual({
      code: "AWAITING_FORMATION",
      message: expect.stringContaining("1 of 3 members needed to form a cluster are reachable"),
    });
  });

  it("formation.minimumMembers has no effect once the cluster exists, even if it becomes smaller", async () => {
    await using world = new Simulation({ configure: formation({ minimumMembers: 3 }) });
    const [a, b, c] = await world.form(3);
    world.kill(c);
    world.kill(b);
    await world.united([a]);
    const newcomer = await world.start();
    await world.join([newcomer], a);
    await world.united([a, newcomer]);
  });

  it("members that have left again do not count for the formation of a cluster", async () => {
    await using world = new Simulation({
      configure: (settings) => {
        formation({ minimumMembers: 4 })(settings);
        settings.downing = { name: "none", decide: () => ({ down: [], because: "patience" }) };
      },
    });
    const [a, b, c, d] = await world.startMany(4);
    await world.join([b, c], a);
    world.kill(c);
    await world.clock.advance(5_000);
    await world.join([d], a);
    await world.clock.advance(30_000);
    expect(a.cluster.explain().situation.message).toContain("3 of 4 members");
    expect(seen(d)).toBe("1 joining, 2 joining, 3 joining, 4 joining");
    await world.restart(c).then((again) => world.join([again], a));
    await world.clock.settle(a.cluster.waitFor({ atLeast: 4, timeoutMs: 10_000 }));
  });
});

describe("a cluster that waits until members and listing are stable", () => {
  const STABLE_MS = 2_000;

  /**
   * The future leader of two joining nodes, with a discovery that the test controls, and the time when they became
   * up.
   */
  async function twoJoining(world: Simulation, discovery: ServiceDiscovery) {
    const listing = (settings: ClusterSettings) => {
      settings.discovery = discovery;
      settings.announce = false;
    };
    const a = await world.start({ configure: listing });
    const b = await world.start();
    await world.join([b], a);
    return { a, b, joinedAt: world.clock.now() };
  }

  const configure = formation({ stableMs: STABLE_MS });

  async function upAt(world: Simulation, systems: readonly ClusterSystem[]): Promise<number> {
    await world.united(systems);
    return world.clock.now();
  }

  it("the cluster forms after stableMs without a new member, and explain() says how much has passed", async () => {
    await using world = new Simulation({ configure });
    const { a, b } = await twoJoining(world, inMemoryDiscovery([]));
    await world.clock.advance(1_500);
    expect(a.cluster.explain().situation).toEqual({
      code: "AWAITING_FORMATION",
      message: expect.stringMatching(/members and listing have been the same for 1[45]\d\d of 2000 ms/),
    });
    const c = await world.start();
    await world.join([c], b);
    const changedAt = world.clock.now();
    expect((await upAt(world, [a, b, c])) - changedAt).toBeGreaterThan(STABLE_MS - 50);
    expect(world.clock.now() - changedAt).toBeLessThan(STABLE_MS + 100);
  });

  it("the cluster forms after stableMs without a change of the listing", async () => {
    await using world = new Simulation({ configure });
    const discovery: InMemoryDiscovery = inMemoryDiscovery([]);
    const { a, b } = await twoJoining(world, discovery);
    await world.clock.advance(1_500);
    const changedAt = world.clock.now();
    discovery.set(["10.0.0.99:7337"]);
    expect((await upAt(world, [a, b])) - changedAt).toBeGreaterThanOrEqual(STABLE_MS);
    expect(world.clock.now() - changedAt).toBeLessThan(STABLE_MS + 100);
  });

  it("a registry that fails and then repeats its listing does not delay the formation", async () => {
    await using world = new Simulation({ configure });
    const discovery: InMemoryDiscovery = inMemoryDiscovery(["10.0.0.99:7337"]);
    const { a, b, joinedAt } = await twoJoining(world, discovery);
    for (let times = 0; times < 15; times++) {
      discovery.fail(new DiscoveryError("UNAVAILABLE", "the registry is unavailable."));
      await world.clock.advance(100);
    }
    expect((await upAt(world, [a, b])) - joinedAt).toBeLessThan(STABLE_MS + 100);
  });

  it("by default, the formation does not wait for stability", () => {
    expect(defaultSettings().formation).toEqual({ minimumMembers: 1, stableMs: 0 });
  });
});

describe("two nodes that start next to a running cluster and reach each other first", () => {
  const discovery = inMemoryDiscovery(["10.0.0.1:7337", "10.0.0.2:7337", "10.0.0.3:7337", "10.0.0.4:7337"]);

  it("they join the running cluster instead of forming their own", async () => {
    await using world = new Simulation({
      configure: (settings) => Object.assign(settings, { discovery, announce: false }),
    });
    const old = [await world.start({ host: "10.0.0.3" }), await world.start({ host: "10.0.0.4" })];
    await world.united(old);
    world.network.impair({ latencyMs: [30, 30] }, { from: ["10.0.0.3", "10.0.0.4"], to: ["10.0.0.1", "10.0.0.2"] });
    const newcomers = [await world.start({ host: "10.0.0.1" }), await world.start({ host: "10.0.0.2" })];
    const events = newcomers.map((system) => record(system));
    await world.united([...old, ...newcomers]);
    const firsts = events.flat().flatMap((event) => {
      return event.kind === "membership" && event.member.upNumber === 1 ? [event.member.node.host] : [];
    });
    expect(new Set(firsts)).toEqual(new Set(["10.0.0.3"]));
  });

  it("they wait at most a second for listed nodes that do not answer", async () => {
    await using world = new Simulation({
      configure: (settings) => Object.assign(settings, { discovery, announce: false }),
    });
    world.network.cut(["10.0.0.1", "10.0.0.2"], ["10.0.0.3", "10.0.0.4"]);
    const startedAt = world.clock.now();
    const systems = [await world.start({ host: "10.0.0.1" }), await world.start({ host: "10.0.0.2" })];
    await world.united(systems);
    expect(world.clock.now() - startedAt).toBeLessThan(1_100);
  });
});
