import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { areUnited, Simulation } from "../../../testkit/test/support/simulation.js";
import { pairs } from "../support/pairs.js";
import { tapped } from "../support/wire.js";

function listing(count: number) {
  return Array.from({ length: count }, (_, at) => ({ host: `10.0.0.${at + 1}`, port: 7337 }));
}

function discovering(count: number): (settings: ClusterSettings) => void {
  const discovery = inMemoryDiscovery(listing(count));
  return (settings) => {
    settings.discovery = discovery;
    settings.announce = false;
  };
}

describe("a hundred nodes that start at once with the same listing", () => {
  it("each node makes at most three join attempts at a time, and all soon form one cluster", async () => {
    const count = 100;
    await using world = new Simulation({ configure: discovering(count) });
    const systems = await Promise.all(listing(count).map(({ host }) => world.start({ host })));
    const attempts = { atOnce: 0, inAll: 0 };
    // An attempt takes several milliseconds, so the test sees each one.
    for (let looks = 0; looks < 40; looks++) {
      await world.clock.advance(0.5);
      const joins = systems.map(({ cluster }) => cluster.explain().join);
      attempts.atOnce = Math.max(attempts.atOnce, ...joins.map(({ attemptsUnderWay }) => attemptsUnderWay));
      attempts.inAll = joins.flatMap(({ endpoints }) => endpoints).reduce((sum, each) => sum + each.attempts, 0);
    }
    expect(attempts.atOnce).toBe(3);
    expect(attempts.inAll / count).toBeLessThan(12);
    await world.clock.advance(230);
    expect(areUnited(systems)).toBe(true);
    for (const { cluster } of systems) expect(cluster.leader?.node.host).toBe("10.0.0.1");
  });
});

describe("a cluster at rest", () => {
  /** The messages that one node sends per minute. */
  async function sentIn(count: number): Promise<Uint8Array[]> {
    await using world = new Simulation();
    let sent: Uint8Array[] = [];
    const send = (frame: Uint8Array) => {
      sent.push(frame);
      return frame;
    };
    const [first] = await world.startMany(1, { configure: tapped(world, { send }) });
    const others = await world.startMany(count - 1);
    await world.join(others, first as ClusterSystem);
    const systems = [first as ClusterSystem, ...others];
    await world.united(systems);
    // While a node lacks many connections, it also probes its neighbours on a ring (docs/internals/membership.md).
    const allPairs = (count * (count - 1)) / 2;
    while (pairs(systems) < allPairs && world.clock.now() < 300_000) await world.clock.advance(5_000);
    expect(pairs(systems)).toBe(allPairs);
    await world.clock.advance(20_000);
    sent = [];
    await world.clock.advance(60_000);
    return sent.slice();
  }

  it.each([2, 10, 50])(
    "each of %i nodes sends pings and acks, and each ping has a digest of the same size",
    async (count) => {
      const frames = await sentIn(count);
      // A ping has 26 bytes including the digest, an ack has 9. Of two nodes, always the same one pings.
      const lengths = new Set(frames.map(({ length }) => length));
      expect(lengths.isSubsetOf(new Set([26, 9]))).toBe(true);
      expect(lengths.size).toBe(count === 2 ? 1 : 2);
      const perSecond = (length: number) => frames.filter((frame) => frame.length === length).length / 60;
      // Two nodes share a ping and an ack in each round, which takes half a second for two nodes and up to one for more.
      expect(perSecond(26) + perSecond(9)).toBeCloseTo(count / (count - 1), 1);
    },
  );
});

describe("a run in virtual time", () => {
  /** All messages of ten nodes, from their start until their end, with a crash, a partition and a restart. */
  async function trace(seed: number): Promise<string[]> {
    const frames: string[] = [];
    await using world: Simulation = new Simulation({ seed, latencyMs: [0.5, 5], configure: discovering(10) });
    const start = (host: string) => {
      const send = (frame: Uint8Array, to: string) => {
        frames.push(`${world.clock.now()} ${host} > ${to} ${Buffer.from(frame).toString("hex")}`);
        return frame;
      };
      return world.start({ host, configure: tapped(world, { send }) });
    };
    const systems = await Promise.all(listing(10).map(({ host }) => start(host)));
    await world.united(systems);
    const [first, second, third] = systems.map(({ cluster: { self } }) => self.host) as [string, string, string];
    world.network.cut([first], [second, third]);
    world.network.breakConnections(first, second);
    await world.clock.advance(5_000);
    world.network.heal();
    world.network.crash(third);
    systems[5]?.cluster.down({ host: third, port: 7337 });
    await world.clock.advance(500);
    const again = await start(third);
    await world.united([...systems.toSpliced(2, 1), again]);
    return frames;
  }

  it("the messages of ten nodes are identical for the same seed, and different for others", async () => {
    const [once, twice, other] = [await trace(7), await trace(7), await trace(8)];
    expect(once.length).toBeGreaterThan(500);
    expect(twice).toEqual(once);
    expect(other).not.toEqual(once);
  });
});
