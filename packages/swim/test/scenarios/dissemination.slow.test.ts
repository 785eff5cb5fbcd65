import { SWIM_PRESETS } from "@rollcall/swim";
import { describe, expect, it } from "vitest";
import { SwimNetwork, updatesIn } from "../support/swim-network.js";

const SIZE = 1000;

/** When each other node learns that node 0 is in a state, in milliseconds after the first one. */
function spread(network: SwimNetwork, state: string, happens: () => void, withinMs: number): number[] {
  const learnt: number[] = [];
  network.onChange = ({ at, subject, to }) => {
    if (subject === 0 && to === state) learnt.push(at);
  };
  happens();
  network.run(withinMs);
  const [first = 0] = learnt;
  return learnt.map((at) => at - first);
}

describe("a thousand nodes", () => {
  it.each([
    [0.05, 0.2, 1, 900],
    [0, 5, 20, 500],
  ])(
    "with a message loss of %d and delays of %d to %d ms, an update reaches all nodes within %i ms",
    (loss, least, most, limit) => {
      const network = new SwimNetwork({ size: SIZE, latencyMs: [least, most] });
      network.run(2000);
      network.loss = loss;
      // Node 0 cannot send anything itself, so this measures the other nodes alone.
      const suspected = spread(network, "suspect", () => network.pause(0), 6000);
      expect(suspected).toHaveLength(SIZE - 1);
      expect(Math.max(...suspected)).toBeLessThan(limit);
      const back = spread(network, "reachable", () => network.resume(0), 3000);
      expect(back).toHaveLength(SIZE - 1);
      expect(Math.max(...back)).toBeLessThan(limit);
    },
  );
});

describe("failures of 30 among 300 members at once", () => {
  const size = 300;
  const gone = Array.from({ length: size / 10 }, (_, index) => 10 * index);

  /** When each survivor learns of each failure, in milliseconds after it. */
  function learntAfter(happens: (network: SwimNetwork, index: number) => void): number[] {
    const network = new SwimNetwork({ size });
    network.run(2000);
    const learnt: number[] = [];
    let wrong = 0;
    network.onChange = ({ at, observer, subject, to }) => {
      if (to !== "unreachable" || network.node(observer).state !== "running") return;
      if (subject % 10 === 0) learnt.push(at - 2000);
      else wrong++;
    };
    for (const index of gone) happens(network, index);
    network.until(() => learnt.length === gone.length * (size - gone.length), 20_000);
    network.run(5000);
    expect(wrong).toBe(0);
    return learnt;
  }

  it("all survivors learn of 30 killed processes within a second", () => {
    expect(Math.max(...learntAfter((network, index) => network.kill(index)))).toBeLessThan(1000);
  });

  it("all survivors learn of 30 stopped processes within SWIM's bound", () => {
    // With nine in ten nodes probing, the last of thirty is first probed after some (ln 30 + 4.6) / 0.9 periods, if
    // one in a hundred runs may take longer. A period, a suspicion and up to a second of gossip follow.
    const { probeIntervalMs, suspicionMinMs } = SWIM_PRESETS.lan;
    const bound = ((Math.log(gone.length) + 4.6) / 0.9 + 1) * probeIntervalMs + suspicionMinMs + 1000;
    expect(Math.max(...learntAfter((network, index) => network.pause(index)))).toBeLessThan(bound);
  });
});

describe("an idle cluster", () => {
  it("the load of an idle node does not depend on the size of the cluster", () => {
    const [small, large] = [10, SIZE].map((size) => {
      const network = new SwimNetwork({ size });
      network.run(5000);
      const before = { ...network.sent };
      network.run(20_000);
      return {
        messages: (network.sent.total - before.total) / size / 20,
        updates: network.sent.updates - before.updates,
      };
    });
    // In each round, two nodes share a ping and an ack. With ten nodes, a round takes 900 ms, with more up to a second.
    expect(small).toEqual({ messages: expect.closeTo(1 / 0.9, 1), updates: 0 });
    expect(large).toEqual({ messages: expect.closeTo(1, 1), updates: 0 });
  });
});

describe("limits under load", () => {
  it("a node sends at most its pings, answers and one round of gossip per interval", () => {
    const size = 100;
    const network = new SwimNetwork({ size, loss: 0.3 });
    network.run(10_000);
    const before = network.sent.total;
    network.run(60_000);
    const perSecond = (network.sent.total - before) / size / 60;
    const { gossipIntervalMs, gossipFanout } = SWIM_PRESETS.lan;
    const gossip = (gossipFanout * 1000) / gossipIntervalMs;
    expect(perSecond).toBeLessThan(2.5 * gossip);
  });

  it("a message has at most `maxUpdatesPerMessage` updates", () => {
    const size = 200;
    const network = new SwimNetwork({ size, options: { maxUpdatesPerMessage: 8 } });
    let most = 0;
    for (const { swim } of network.nodes) {
      const receive = swim.receive.bind(swim);
      swim.receive = (from, message, now) => {
        most = Math.max(most, updatesIn(message).length);
        receive(from, message, now);
      };
    }
    network.cut(
      network.nodes.slice(0, 100).map(({ index }) => index),
      network.nodes.slice(100).map(({ index }) => index),
    );
    network.run(20_000);
    expect(most).toBe(8);
  });
});
