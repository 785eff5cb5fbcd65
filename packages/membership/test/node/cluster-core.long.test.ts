import { describe, expect, it } from "vitest";
import { sameDigest } from "../../src/members/digest.js";
import { CoreNetwork } from "../support/core-network.js";
import { node } from "../support/nodes.js";
import { seeds } from "../support/seeds.js";

const statuses = (network: CoreNetwork, at: number) =>
  [...network.node(at).core.table.snapshot].map(({ status }) => status).join();

describe("the leader", () => {
  it("only the leader makes members up, when all of them hold the same membership", async () => {
    const network = new CoreNetwork(3);
    let heldUp = true;
    // The digests of the third node are lost, so the leader cannot know that the membership has converged.
    network.loses = ({ from, message }) => heldUp && from.id === node(3).id && message.kind === "digest";
    for (const { core } of network.nodes) core.start();
    network.associate(network.node(1), network.node(2));
    network.associate(network.node(1), network.node(3));
    await network.clock.advance(30_000);
    expect([1, 2, 3].map((at) => statuses(network, at))).toEqual(Array(3).fill("joining,joining,joining"));
    heldUp = false;
    await network.clock.advance(3_000);
    expect([1, 2, 3].map((at) => statuses(network, at))).toEqual(Array(3).fill("up,up,up"));
    expect(network.nodes.map(({ core }) => core.isLeader)).toEqual([true, false, false]);
  });

  it("the leader neither waits for unreachable members nor makes them up", async () => {
    const network = new CoreNetwork(3, { leadership: { minimumMembers: 2 } });
    network.loses = ({ from, to }) => [from.id, to.id].includes(node(3).id) && network.clock.now() > 1;
    for (const { core } of network.nodes) core.start();
    for (const other of [2, 3]) network.associate(network.node(1), network.node(other));
    await network.clock.advance(5_000);
    expect(statuses(network, 1)).toBe("joining,joining,joining");
    for (const at of [1, 2]) network.node(at).core.setReachability(node(3).id, "unreachable");
    await network.clock.advance(1_000);
    expect([statuses(network, 1), statuses(network, 2)]).toEqual(["up,up,joining", "up,up,joining"]);
  });

  it("leadership passes to the next lowest address when the leader becomes unreachable, and back", async () => {
    const network = await new CoreNetwork(3).form();
    const second = network.node(2);
    second.changes.length = 0;
    second.core.setReachability(node(1).id, "unreachable");
    expect(second.changes).toEqual(["1: unreachable", "leader 1 → 2"]);
    expect([second.core.leader?.node.host, second.core.isLeader]).toEqual(["10.0.0.2", true]);
    second.core.setReachability(node(1).id, "unreachable");
    second.core.setReachability(node(1).id, "reachable");
    await network.clock.advance(10_000);
    expect(second.changes).toEqual(["1: unreachable", "leader 1 → 2", "1: reachable", "leader 2 → 1"]);
  });

  it.each([
    ["is kept", true, "10.0.0.1"],
    ["is lost", false, undefined],
  ])("the leader %s below the minimum of reachable members, as configured", async (_, keepBelowMinimum, leader) => {
    const network = await new CoreNetwork(3, { leadership: { minimumMembers: 3, keepBelowMinimum } }).form();
    expect(network.node(1).core.leader?.node.host).toBe("10.0.0.1");
    network.node(1).core.setReachability(node(3).id, "unreachable");
    expect(network.node(1).core.leader?.node.host).toBe(leader);
  });

  it("the leader removes members that are down when all others hold the same membership", async () => {
    const network = await new CoreNetwork(4).form();
    let heldUp = true;
    network.loses = ({ from, to }) => heldUp && (from.id === node(2).id || to.id === node(2).id);
    network.node(3).core.moveTo(node(4).id, "down");
    await network.clock.advance(30_000);
    expect([statuses(network, 1), statuses(network, 2)]).toEqual(["up,up,up,down", "up,up,up,up"]);
    heldUp = false;
    await network.clock.advance(3_000);
    expect([1, 2, 3].map((at) => statuses(network, at))).toEqual(Array(3).fill("up,up,up"));
  });
});

describe("reports of a peer's membership", () => {
  it("the report of a peer is deleted when its connection closes and it is not a member", async () => {
    const network = await new CoreNetwork(2).form();
    const { core } = network.node(1);
    const outsider = node(7);
    core.compare(outsider, core.table.digest);
    expect(core.convergence.agrees(outsider.id)).toBe(true);
    core.dissociated(outsider.id);
    expect(core.convergence.agrees(outsider.id)).toBe(false);
  });
});

describe("a lost push in a cluster of five", () => {
  it.each([
    ["the leader", 1, 130],
    // The leader asks members without a matching report in its next round, at most 60 ms after the last change, of
    // which there may be two. Request, comparison and repair take 4 ms here.
    ["another one", 2, 130],
    ["another one", 3, 130],
    ["another one", 4, 130],
    ["the last one", 5, 130],
  ])("a lost push to %s (%d) is repaired within %d ms, for up to 20 seeds", async (_, deprived, withinMs) => {
    for (const seed of seeds(20)) {
      const network = await new CoreNetwork(5, { seed }).form();
      await network.clock.advance(20_000);
      let lost = 0;
      network.loses = ({ to, message }) => message.kind === "push" && to.id === node(deprived).id && ++lost > 0;
      const changer = network.node(deprived === 5 ? 4 : 5);
      const changedAt = network.clock.now();
      changer.core.moveTo(changer.self.id, "leaving");
      const { digest } = changer.core.table;
      await network.clock.until(() => network.nodes.every(({ core }) => sameDigest(core.table.digest, digest)));
      expect(lost).toBeGreaterThan(0);
      expect(network.clock.now() - changedAt).toBeLessThan(withinMs);
    }
  });
});

describe("a cluster at rest", () => {
  async function atRest(size: number) {
    const network = await new CoreNetwork(size).form();
    await network.clock.advance(30_000);
    network.recording = true;
    await network.clock.advance(60_000);
    network.stop();
    await network.clock.advance(10);
    expect(network.clock.pending).toBe(0);
    return network.frames;
  }

  it("each node sends one digest per second, whose size does not depend on the number of members", async () => {
    const sizes: number[] = [];
    for (const members of [3, 10, 100]) {
      const frames = await atRest(members);
      expect(new Set(frames.map(({ message }) => message.kind))).toEqual(new Set(["digest"]));
      // One round per second, ± 20 %.
      const perNodeAndSecond = frames.length / members / 60;
      expect(perNodeAndSecond).toBeGreaterThan(0.9);
      expect(perNodeAndSecond).toBeLessThan(1.1);
      sizes.push(Math.max(...frames.map(({ bytes }) => bytes)));
    }
    expect(sizes).toEqual([24, 24, 24]);
  });
});

describe("digests in pings", () => {
  it("a digest in a ping is answered with the differences, so that they are repaired at once", async () => {
    const network = await new CoreNetwork(3).form();
    const [first, second] = [network.node(1), network.node(2)];
    await network.clock.advance(5_000);
    let lost = 0;
    network.loses = ({ message }) => message.kind === "push" && ++lost > 0;
    first.core.moveTo(node(3).id, "leaving");
    await network.clock.advance(1);
    network.loses = () => false;
    expect(lost).toBeGreaterThan(0);
    expect(second.core.table.get(node(3).id)?.status).toBe("up");
    second.core.compare(first.self, first.core.table.digest);
    await network.clock.advance(5);
    expect(second.core.table.get(node(3).id)?.status).toBe("leaving");
    network.stop();
  });

  it("a digest in a ping counts as a report to the leader", async () => {
    const network = await new CoreNetwork(3).form();
    const [first, second] = [network.node(1), network.node(2)];
    await network.clock.advance(5_000);
    first.core.convergence.forget(second.self.id);
    expect(first.core.convergence.converged).toBe(false);
    first.core.compare(second.self, second.core.table.digest);
    expect(first.core.convergence.converged).toBe(true);
    network.stop();
  });
});

describe("a core that was stopped", () => {
  it("a stopped core ignores messages and schedules nothing", async () => {
    const network = await new CoreNetwork(2).form();
    const [first, second] = [network.node(1), network.node(2)];
    first.core.stop();
    first.core.receive(second.self, {
      kind: "push",
      entries: [{ node: node(9), status: "up", upNumber: 9 }],
      forward: true,
      greeting: false,
    });
    first.core.associated(node(9), true);
    first.core.moveTo(node(2).id, "down");
    second.core.stop();
    await network.clock.advance(10);
    expect(first.core.table.get(node(9).id)).toBeUndefined();
    expect(network.clock.pending).toBe(0);
  });
});
