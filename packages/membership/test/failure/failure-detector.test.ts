import { SWIM_MESSAGE_KIND, SWIM_PRESETS, SWIM_STATUS } from "@rollcall/swim";
import { seededRandom, VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { FailureDetector } from "../../src/failure/failure-detector.js";
import type { Reachability } from "../../src/members/member.js";

/** Failure detectors on a simulated network with a latency of 1 ms, on which single nodes can be silenced. */
class DetectorNetwork {
  readonly clock = new VirtualClock();
  readonly mute = new Set<string>();
  readonly redialled: string[] = [];
  readonly renewed: string[] = [];
  /** The reachability changes that detector a reported, in order. */
  readonly verdicts: [nodeId: string, reachability: Reachability, at: number][] = [];
  readonly detectors = new Map<string, FailureDetector>();
  sent = 0;

  constructor(...ids: string[]) {
    for (const id of ids) this.detectors.set(id, this.#detector(id));
    for (const [id, detector] of this.detectors) {
      for (const other of ids) if (other !== id) detector.watch(other, true);
    }
  }

  get a(): FailureDetector {
    return this.detectors.get("a") as FailureDetector;
  }

  stop(): void {
    for (const detector of this.detectors.values()) detector.stop();
  }

  #detector(selfId: string): FailureDetector {
    const { clock, mute } = this;
    return new FailureDetector({
      selfId,
      options: SWIM_PRESETS.lan,
      clock,
      random: seededRandom(selfId),
      send: (to, message) => {
        this.sent++;
        if (mute.has(selfId) || mute.has(to)) return;
        // Messages are copied, because real ones travel as bytes.
        const copy: unknown = JSON.parse(JSON.stringify(message));
        clock.schedule(1, () => this.detectors.get(to)?.receive(selfId, copy));
      },
      redial: (nodeId) => this.redialled.push(`${selfId} → ${nodeId}`),
      renew: (nodeId) => this.renewed.push(`${selfId} → ${nodeId}`),
      received: () => undefined,
      onReachability: (nodeId, reachability) => {
        if (selfId === "a") this.verdicts.push([nodeId, reachability, clock.now()]);
      },
    });
  }
}

describe("the failure detector of a node", () => {
  it("the failure detector reports no change while all members answer", async () => {
    const network = new DetectorNetwork("a", "b", "c");
    await network.clock.advance(60_000);
    expect(network.verdicts).toEqual([]);
    // Two pings with their acks in each round of two thirds of a second.
    expect(network.sent).toBeGreaterThan(350);
    expect(network.sent).toBeLessThan(370);
  });

  it("a silent member is reported once as unreachable and once as reachable, without suspicions", async () => {
    const network = new DetectorNetwork("a", "b", "c");
    await network.clock.advance(5_000);
    network.mute.add("c");
    const from = network.clock.now();
    await network.clock.advance(10_000);
    expect(network.verdicts.map(([id, to]) => `${id} ${to}`)).toEqual(["c unreachable"]);
    const tookMs = (network.verdicts[0]?.[2] ?? 0) - from;
    expect(tookMs).toBeGreaterThan(SWIM_PRESETS.lan.suspicionMinMs);
    expect(tookMs).toBeLessThan(6_000);
    expect(network.a.explain().doubts).toMatchObject([{ id: "c", reachability: "unreachable" }]);
    network.mute.clear();
    await network.clock.advance(5_000);
    expect(network.verdicts.map(([id, to]) => `${id} ${to}`)).toEqual(["c unreachable", "c reachable"]);
  });

  it("a silence that ends before the suspicion expires is not reported", async () => {
    const network = new DetectorNetwork("a", "b", "c");
    await network.clock.advance(5_000);
    network.mute.add("c");
    await network.clock.until(() => network.a.explain().doubts.length > 0);
    network.mute.clear();
    await network.clock.advance(10_000);
    expect(network.verdicts).toEqual([]);
    expect(network.a.explain().doubts).toEqual([]);
  });

  it("a suspicion of another member renews no connection", async () => {
    const network = new DetectorNetwork("a", "b", "c");
    await network.clock.advance(5_000);
    network.a.receive("b", [SWIM_MESSAGE_KIND.gossip, [["c", 0, SWIM_STATUS.suspect, ["b"]]]]);
    expect([network.a.doubts("c"), network.renewed]).toEqual([true, []]);
  });

  it("an explanation counts the members of a new node, and does not start its probes", async () => {
    const network = new DetectorNetwork(..."abcdefghijklmnopqrst");
    for (const detector of network.detectors.values()) expect(detector.explain().members).toBe(19);
    await network.clock.advance(199);
    expect(network.sent).toBe(0);
  });

  it("a lost connection is dialled again at once, and two refusals make the member unreachable", async () => {
    const network = new DetectorNetwork("a", "b", "c");
    await network.clock.advance(5_000);
    const from = network.clock.now();
    network.mute.add("c");
    for (const id of ["a", "b"]) network.detectors.get(id)?.evidence("c", "connection-lost");
    expect(network.redialled).toEqual(["a → c", "b → c"]);
    for (const id of ["a", "b"]) network.detectors.get(id)?.evidence("c", "refused");
    await network.clock.advance(100);
    expect(network.verdicts.map(([id, to]) => `${id} ${to}`)).toEqual(["c unreachable"]);
    expect((network.verdicts[0]?.[2] ?? 0) - from).toBeLessThan(25);
  });

  it("a suspected member gets a new connection, because only the old one may be broken", async () => {
    const network = new DetectorNetwork("a", "b");
    await network.clock.advance(5_000);
    expect(network.renewed).toEqual([]);
    network.mute.add("b");
    await network.clock.until(() => network.a.explain().doubts.length > 0);
    expect(network.renewed).toContain("a → b");
    expect(network.verdicts).toEqual([]);
  });

  it("a removed member is no longer watched, and no timer is left without members", async () => {
    const network = new DetectorNetwork("a", "b");
    network.mute.add("b");
    await network.clock.advance(300);
    for (const [id, other] of [
      ["a", "b"],
      ["b", "a"],
    ] as const)
      network.detectors.get(id)?.watch(other, false);
    await network.clock.advance(60_000);
    expect([network.verdicts, network.clock.pending]).toEqual([[], 0]);
  });

  it("the failure detector does nothing after it was stopped", async () => {
    const network = new DetectorNetwork("a", "b", "c");
    await network.clock.advance(5_000);
    network.stop();
    const { sent } = network;
    network.a.receive("b", [0, 1, 0, 0, 0, []]);
    network.a.evidence("b", "connection-lost");
    network.a.watch("d", true);
    await network.clock.advance(60_000);
    expect([network.sent, network.redialled, network.verdicts, network.clock.pending]).toEqual([sent, [], [], 0]);
  });

  it("a member that has just connected is probed only after the start delay", async () => {
    const network = new DetectorNetwork("a", "b");
    for (const [id, other] of [
      ["a", "b"],
      ["b", "a"],
    ] as const)
      network.detectors.get(id)?.evidence(other, "connected");
    network.mute.add("b");
    await network.clock.advance(199);
    expect(network.sent).toBe(0);
    await network.clock.until(() => network.verdicts.length > 0);
    expect(network.verdicts.map(([id, to]) => `${id} ${to}`)).toEqual(["b unreachable"]);
    // The start delay does not count as a stall.
    expect(network.a.explain().counters.stalls).toBe(0);
  });

  it("while members are being added, probing waits, but at most five seconds", async () => {
    const network = new DetectorNetwork("a", "b");
    let added = 0;
    const add = async (untilMs: number) => {
      while (network.clock.now() < untilMs) {
        network.a.watch(`n${added}`, true);
        network.detectors.get("b")?.watch(`n${added++}`, true);
        await network.clock.advance(100);
      }
    };
    await add(4_900);
    expect(network.sent).toBe(0);
    await add(7_000);
    expect(network.sent).toBeGreaterThan(0);
    network.stop();
  });

  it("a member that crashes right after it has connected becomes unreachable", async () => {
    const network = new DetectorNetwork("a", "b", "c");
    for (const id of ["a", "b"]) {
      network.detectors.get(id)?.evidence("c", "connected");
      network.detectors.get(id)?.evidence("c", "connection-lost");
    }
    expect(network.redialled).toEqual(["a → c", "b → c"]);
    network.mute.add("c");
    for (const id of ["a", "b"]) network.detectors.get(id)?.evidence("c", "refused");
    await network.clock.advance(100);
    expect(network.verdicts.map(([id, to]) => `${id} ${to}`)).toEqual(["c unreachable"]);
  });

  it("a refused connection is no evidence against a member that connected before", async () => {
    const network = new DetectorNetwork("a", "b");
    network.a.evidence("b", "connected");
    network.a.evidence("b", "refused");
    await network.clock.advance(10_000);
    expect([network.redialled, network.verdicts]).toEqual([[], []]);
  });

  it("a ping is answered at once, even during the start delay", async () => {
    const network = new DetectorNetwork("a", "b");
    network.a.receive("b", [0, 1, 0, 0, 0, []]);
    expect(network.sent).toBe(1);
    expect(network.a.explain().members).toBe(1);
  });

  it("evidence about nodes that are not watched is ignored", async () => {
    const network = new DetectorNetwork("a");
    network.a.evidence("b", "connected");
    network.a.evidence("b", "refused");
    network.a.watch("c", true);
    network.a.watch("c", false);
    await network.clock.advance(1_000);
    expect([network.redialled, network.sent, network.clock.pending]).toEqual([[], 0, 0]);
    expect(network.a.explain().members).toBe(0);
  });

  it("explain() lists the watched members, and no timer is left after the detector was stopped", async () => {
    const network = new DetectorNetwork("a", "b", "c");
    expect(network.a.explain()).toMatchObject({ members: 2, doubts: [] });
    network.stop();
    expect(network.clock.pending).toBe(0);
    expect(network.detectors.get("b")?.explain().members).toBe(2);
    await network.clock.advance(1_000);
    expect([network.sent, network.clock.pending]).toEqual([0, 0]);
  });

  it.each([[[]], [[99, 1]], [[0, "x"]], ["ping"], [null]])(
    "the failure detector refuses an invalid message: %j",
    (value) => {
      expect(() => new DetectorNetwork("a").a.receive("b", value)).toThrow("not a message of the failure detector");
    },
  );
});
