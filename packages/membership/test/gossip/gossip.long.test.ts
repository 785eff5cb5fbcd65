import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { isLiving, MEMBER_STATUSES } from "../../src/members/member.js";
import { UniqueNode } from "../../src/members/node.js";
import { RUNS } from "../support/arbitraries.js";
import { GossipNetwork, type GossipPeer } from "../support/gossip-network.js";
import { entry, node } from "../support/nodes.js";

/** A network whose nodes know each other and only exchange digests. */
function atRest(size: number): GossipNetwork {
  const network = new GossipNetwork(size).introduceAll();
  for (let step = 0; step < 20 * size; step++) network.step();
  return network;
}

function letters(network: GossipNetwork): string[] {
  const name = ({ host }: { host: string }) => host.replace(/^.*\./, "");
  return network.mail.map(({ from, to, message }) => `${name(from)} → ${name(to)}: ${message.kind}`);
}

describe("gossip", () => {
  it("a change is pushed to all members at once", () => {
    const network = atRest(4);
    const [first] = network.peers as [GossipPeer];
    network.decide(first, node(3), "up");
    first.gossip.wake(network.now);
    expect(letters(network).slice(0, 3).toSorted()).toEqual(["1 → 2: push", "1 → 3: push", "1 → 4: push"]);
    network.deliverAll();
    expect(network.agree()).toBe(true);
  });

  it("many changes are sent in few pushes, the first of them at once", () => {
    const network = atRest(12);
    const [first] = network.peers as [GossipPeer];
    const begun = network.now;
    const pushed: [afterMs: number, entries: number][] = [];
    // One change per millisecond.
    for (let afterMs = 0; afterMs < 12 || first.gossip.nextAt < begun + 50; afterMs++) {
      network.now = begun + afterMs;
      network.decide(first, node(afterMs + 1), "up");
      first.gossip.wake(network.now);
      const [letter] = network.mail.splice(0);
      if (letter?.message.kind === "push") pushed.push([afterMs, letter.message.entries.length]);
    }
    expect(pushed).toEqual([
      [0, 1],
      [1, 1],
      [3, 2],
      [7, 4],
      [15, 4],
    ]);
  });

  it("a member that was downed is told, although gossip ignores it from then on", () => {
    const network = atRest(3);
    const [first, , third] = network.peers as [GossipPeer, GossipPeer, GossipPeer];
    network.decide(first, node(3), "down");
    first.gossip.wake(network.now);
    network.deliverAll();
    expect(third.table.get(node(3).id)?.status).toBe("down");
  });

  it("outdated news about a removed member is answered with the removal", () => {
    const network = atRest(2);
    const [first, second] = network.peers as [GossipPeer, GossipPeer];
    for (const status of ["joining", "down", "removed"] as const) first.table.merge(entry(9, status), network.now);
    second.table.merge(entry(9, "up", 4), network.now);
    network.settle();
    expect([first, second].map(({ table }) => table.get(node(9).id))).toEqual([undefined, undefined]);
    expect(second.table.tombstones.has(node(9).id)).toBe(true);
  });

  it("news from a removed member does not add members, because it may be old", () => {
    const network = atRest(3);
    const [first, second] = network.peers as [GossipPeer, GossipPeer];
    const push = (of: number) => ({
      kind: "push" as const,
      entries: [entry(of, "joining")],
      forward: true,
      greeting: false,
    });
    first.table.merge(entry(second.self, "down"), network.now);
    first.table.merge(entry(second.self, "removed"), network.now);
    first.gossip.receive(second.self, push(9), network.now);
    expect(first.table.get(node(9).id)).toBeUndefined();
    first.gossip.receive(node(3), push(9), network.now);
    expect(first.table.get(node(9).id)?.status).toBe("joining");
  });

  it("a new member and its peer exchange all that they know, and pass it on", () => {
    const network = new GossipNetwork(3);
    const [a, b, c] = network.peers as [GossipPeer, GossipPeer, GossipPeer];
    network.associate(a, b);
    network.deliverAll();
    network.associate(b, c);
    network.deliverAll();
    expect([a, b, c].map(({ table }) => table.size)).toEqual([2, 3, 3]);
    b.gossip.wake(network.now);
    expect(letters(network)).toContain("2 → 1: push");
    network.deliverAll();
    expect(network.agree()).toBe(true);
  });

  it("a node gossips over open connections soon after a change, and with all members in turn at rest", () => {
    const network = new GossipNetwork(6, { isConnected: (nodeId) => nodeId === node(2).id }).introduceAll();
    const third = network.peers[2] as GossipPeer;
    /** The peer of the next round, and the time since the previous one. */
    const round = () => {
      for (;;) {
        const pauseMs = third.gossip.nextAt - network.now;
        network.now = third.gossip.nextAt;
        third.gossip.wake(network.now);
        const asked = network.mail
          .splice(0)
          .find(({ message }) => "answer" in message && message.answer === "different");
        if (asked !== undefined) return { pauseMs, met: asked.to.host };
      }
    };
    network.decide(third, node(3), "up");
    const rounds = Array.from({ length: 4 }, round);
    expect(rounds.map(({ met }) => met)).toEqual(Array(4).fill("10.0.0.2"));
    while (round().pauseMs < 750);
    expect(new Set(Array.from({ length: 10 }, () => round().met)).size).toBe(5);
  });

  it("an id that is used at two addresses is removed, counted and reported to all members", () => {
    const network = atRest(3);
    const [first, second] = network.peers as [GossipPeer, GossipPeer];
    const double = new UniqueNode("test", "10.0.0.66", 7337, node(3).id);
    const message = { kind: "push", entries: [entry(double, "up", 9)], forward: true, greeting: false } as const;
    first.gossip.receive(second.self, message, network.now);
    first.gossip.wake(network.now);
    network.deliverAll();
    expect(first.gossip.duplicateIds).toBe(1);
    for (const { table } of network.peers)
      expect(table.get(node(3).id)).toMatchObject({ status: "down", node: node(3) });
    expect(network.agree()).toBe(true);
  });
});

describe("gossip at rest", () => {
  it("at rest, each node sends one digest per round and nothing else", () => {
    const network = atRest(10);
    const sent = new Map<string, number>();
    const until = network.now + 60_000;
    for (;;) {
      const next = Math.min(...network.peers.map(({ gossip }) => gossip.nextAt));
      if (next > until) break;
      network.now = next;
      for (const { gossip } of network.peers) gossip.wake(network.now);
      for (const { from, message } of network.mail) {
        expect(message).toMatchObject({ kind: "digest", answer: "different" });
        sent.set(from.id, (sent.get(from.id) ?? 0) + 1);
      }
      network.deliverAll();
    }
    // One round per second, ± 20 %.
    for (const count of sent.values()) expect(Math.abs(count - 60)).toBeLessThanOrEqual(6);
    expect(sent.size).toBe(10);
  });

  it("there are no gossip rounds while pings carry the digests, and they resume when the pings stop", () => {
    const network = atRest(3);
    const third = network.peers[2] as GossipPeer;
    const begun = network.now;
    for (; network.now < begun + 10_000; network.now += 1_000) {
      third.gossip.compared(node(1).id, network.now);
      expect(third.gossip.nextAt).toBeGreaterThanOrEqual(network.now + 1_800);
    }
    // One round is skipped before it is certain that no further ping comes.
    expect(third.gossip.nextAt).toBeLessThan(network.now + 1_200);
    network.now = third.gossip.nextAt;
    third.gossip.wake(network.now);
    expect(letters(network)).toEqual([expect.stringMatching(/^3 → [12]: digest$/)]);
  });

  it.each<[string, (network: GossipNetwork, from: GossipPeer) => string]>([
    [
      "something has just changed",
      (network, from) => {
        network.decide(from, node(2), "up");
        return node(2).id;
      },
    ],
    ["the digests go to a node that is not a member", () => node(9).id],
    [
      "the receiver of the digests is unreachable",
      (_, from) => {
        from.table.setReachability(node(2).id, "unreachable");
        return node(2).id;
      },
    ],
    [
      "the node is the leader and must ask for a report",
      (network, from) => {
        from.table.merge(entry(9, "joining"), network.now);
        // Until the change is old.
        for (let rounds = 0; rounds < 20; rounds++) network.step();
        return node(2).id;
      },
    ],
  ])("gossip rounds continue although pings carry digests when %s", (_, prepare) => {
    const network = atRest(3);
    const [first] = network.peers as [GossipPeer];
    const to = prepare(network, first);
    const { nextAt } = first.gossip;
    first.gossip.compared(to, network.now);
    expect(first.gossip.nextAt).toBe(nextAt);
  });
});

describe("gossip by rounds alone, without pushes", () => {
  /**
   * Number of rounds until all nodes know everything. In a round, every node starts one exchange.
   *
   * @param informed number of nodes that know something that the others do not
   */
  function roundsToConverge(size: number, informed: number, seed: number): number {
    const network = new GossipNetwork(size, {
      seed,
      gossip: { minIntervalMs: 1_000, intervalMs: 1_000, jitter: 0 },
      carries: ({ message }) => message.kind !== "push",
    }).introduceAll();
    for (const { table, self } of network.peers.slice(0, informed)) table.merge(entry(self, "up", 1), 0);
    for (let round = 1; round <= 20; round++) {
      network.now += 1_000;
      for (const { gossip } of network.peers) {
        gossip.wake(network.now);
        // An exchange takes a few milliseconds of a round, so two rarely overlap.
        network.deliverAll();
      }
      if (network.agree()) return round;
    }
    return Number.POSITIVE_INFINITY;
  }

  const seeds = Array.from({ length: 100 }, (_, seed) => seed);

  it.each([
    [3, 3],
    [10, 4],
  ])("one change spreads among %d nodes within %d rounds, for all seeds", (size, bound) => {
    const rounds = seeds.map((seed) => roundsToConverge(size, 1, seed));
    expect(Math.max(...rounds)).toBeLessThanOrEqual(bound);
  });

  it.each([
    [3, 3],
    [10, 4],
  ])("%d nodes with a change each agree within %d rounds, except for one seed in twenty", (size, bound) => {
    const rounds = seeds.map((seed) => roundsToConverge(size, size, seed));
    expect(rounds.filter((count) => count > bound).length).toBeLessThanOrEqual(5);
    expect(Math.max(...rounds)).toBeLessThanOrEqual(bound + 1);
  });
});

describe("gossip over a network that loses, repeats and reorders messages", () => {
  const pick = fc.nat(1_000);
  const step = fc.oneof(
    { weight: 3, arbitrary: fc.record({ kind: fc.constant("deliver" as const), which: pick }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant("lose" as const), which: pick }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant("repeat" as const), which: pick }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant("wait" as const), which: pick }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant("associate" as const), which: pick, other: pick }) },
    {
      weight: 2,
      arbitrary: fc.record({
        kind: fc.constant("decide" as const),
        which: pick,
        other: pick,
        status: fc.constantFrom(...MEMBER_STATUSES),
      }),
    },
  );
  type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

  function run(network: GossipNetwork, steps: readonly Step[]): void {
    const { peers, mail } = network;
    const peer = (which: number) => peers[which % peers.length] as GossipPeer;
    for (const each of steps) {
      // Without mail, this is NaN.
      const at = each.which % mail.length;
      if (each.kind === "deliver" && at >= 0) network.deliver(mail.splice(at, 1)[0]!);
      else if (each.kind === "lose" && at >= 0) mail.splice(at, 1);
      else if (each.kind === "repeat" && at >= 0) mail.push(mail[at] as (typeof mail)[number]);
      else if (each.kind === "associate") network.associate(peer(each.which), peer(each.other));
      else if (each.kind === "decide") network.decide(peer(each.which), peer(each.other).self, each.status);
      else if (each.kind === "wait") {
        network.now += each.which;
        for (const { gossip } of peers) gossip.wake(network.now);
      }
    }
  }

  it.each([2, 4])("%d nodes agree once the network works again", async (size) => {
    const property = fc.property(fc.integer(), fc.array(step, { maxLength: 60 }), (seed, steps) => {
      const network = new GossipNetwork(size, { seed });
      run(network, steps);
      const { peers } = network;
      for (const peer of peers.slice(1)) network.associate(peers[0] as GossipPeer, peer);
      network.deliverAll();
      // A node that any member has downed does not count: the others no longer have to send it news.
      const isDowned = ({ id }: { id: string }) =>
        peers.some(({ table }) => {
          const known = table.get(id);
          return table.tombstones.has(id) || (known !== undefined && !isLiving(known));
        });
      network.settle(() => peers.filter(({ self }) => !isDowned(self)));
    });
    await fc.assert(property, RUNS);
  });
});
