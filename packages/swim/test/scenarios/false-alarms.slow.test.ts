import { SWIM_PRESETS } from "@rollcall/swim";
import { describe, expect, it } from "vitest";
import { Outages } from "../support/outages.js";
import { forEachSeed } from "../support/seeds.js";
import { SwimNetwork } from "../support/swim-network.js";

const OTHERS = [1, 2, 3, 4];

/** Five nodes in a settled cluster, at a random moment. */
function five(seed: number, options = {}): { network: SwimNetwork; outages: Outages } {
  const network = new SwimNetwork({ size: 5, seed, options });
  network.run(10_000 * (0.5 + network.random()));
  return { network, outages: new Outages(network) };
}

describe("stalls of a process", () => {
  it.each(["timers", "messages"] as const)(
    "a process that stalls for two seconds and continues with its %s is unreachable for less than a second",
    (first) => {
      forEachSeed(300, (seed) => {
        const { network, outages } = five(seed);
        network.pause(0);
        network.run(2000);
        network.resume(0, first);
        network.run(20_000);
        expect(outages.longestMs).toBeLessThan(850);
        expect(network.views(0)).toEqual(OTHERS.map(() => "reachable"));
      });
    },
  );

  it("a process that stalls for one second does not become unreachable", () => {
    forEachSeed(200, (seed) => {
      const { network, outages } = five(seed);
      network.pause(0);
      network.run(1000);
      network.resume(0);
      network.run(10_000);
      expect(outages.verdicts).toBe(0);
    });
  });
});

describe("stalls of an event loop", () => {
  it.each(["timers", "messages"] as const)(
    "a node that stalls for five seconds and continues with its %s suspects no other member",
    (first) => {
      forEachSeed(200, (seed) => {
        const { network } = five(seed);
        const others = new Outages(network, ({ observer }) => observer === 0);
        network.pause(0);
        network.run(5000);
        network.resume(0, first);
        network.run(30_000);
        expect([others.suspicions, others.verdicts]).toEqual([0, 0]);
      });
    },
  );

  it("with the preset wan, an event loop that stalls for five seconds does not become unreachable", () => {
    forEachSeed(100, (seed) => {
      const { network, outages } = five(seed, SWIM_PRESETS.wan);
      network.pause(0);
      network.run(5000);
      network.resume(0);
      network.run(60_000);
      expect(outages.verdicts).toBe(0);
    });
  });

  it("repeated stalls of one node do not make other members suspect", () => {
    const network = new SwimNetwork({ size: 10 });
    const healthy = new Outages(network, ({ subject }) => subject > 1);
    for (let times = 0; times < 100; times++) {
      for (const sick of [0, 1]) network.pause(sick);
      network.run(5000 * network.random());
      for (const sick of [0, 1]) network.resume(sick);
      network.run(1000 * network.random());
    }
    expect([healthy.suspicions, healthy.verdicts]).toEqual([0, 0]);
  });
});

describe("lost connections", () => {
  it("a lost connection is replaced at once without a suspicion", () => {
    forEachSeed(100, (seed) => {
      const { network, outages } = five(seed);
      for (const other of OTHERS) network.breakConnection(0, other);
      network.run(10_000);
      expect([outages.suspicions, outages.verdicts]).toEqual([0, 0]);
    });
  });
});

describe("restarts of a proxy that refuses all connections for half a second", () => {
  it("a node behind a restarting proxy is unreachable for less than a second", () => {
    forEachSeed(200, (seed) => {
      const { network, outages } = five(seed);
      network.refuse(0);
      for (const other of OTHERS) {
        network.refuse(other, [0]);
        network.breakConnection(0, other);
      }
      network.run(25);
      expect(network.views(0)).toEqual(OTHERS.map(() => "unreachable"));
      network.run(475);
      network.accept();
      const took = network.until(() => network.views(0).every((view) => view === "reachable"), 10_000);
      // Unreachable after some 5 ms, probed every 200 ms, and reported at once.
      expect(took).toBeLessThan(250);
      network.run(20_000);
      expect(outages.longestMs).toBeLessThan(800);
      expect(outages.downed).toBe(0);
    });
  });

  it("a node that can dial out itself is unreachable only until it has dialled", () => {
    forEachSeed(100, (seed) => {
      const { network, outages } = five(seed);
      network.refuse(0);
      for (const other of OTHERS) network.breakConnection(0, other);
      network.run(20_000);
      expect(outages.longestMs).toBeLessThan(50);
    });
  });
});

describe("a firewall that refuses a node", () => {
  it.each([[[1]], [[1, 2]]])(
    "a node is not suspected if a firewall separates it from %j of four others",
    (refusing) => {
      forEachSeed(100, (seed) => {
        const { network, outages } = five(seed);
        network.refuse(0, refusing);
        for (const other of refusing) {
          network.refuse(other, [0]);
          network.breakConnection(0, other);
        }
        network.run(60_000);
        expect(outages.verdicts).toBe(0);
      });
    },
  );
});

describe("half-open links", () => {
  it("a half-open link between two nodes is compensated by the other members", () => {
    forEachSeed(100, (seed) => {
      const { network, outages } = five(seed);
      network.cut([0], [1], "one-way");
      network.run(60_000);
      expect([outages.suspicions, outages.verdicts]).toEqual([0, 0]);
    });
  });

  it("a node whose messages reach no other member is the only one to become unreachable", () => {
    forEachSeed(50, (seed) => {
      const { network } = five(seed);
      const others = new Outages(network, ({ observer, subject }) => observer !== 0 && subject !== 0);
      network.cut([0], OTHERS, "one-way");
      network.until(() => network.views(0).every((view) => view === "unreachable"), 10_000);
      network.run(30_000);
      expect(network.views(0)).toEqual(OTHERS.map(() => "unreachable"));
      expect([others.suspicions, others.verdicts]).toEqual([0, 0]);
    });
  });

  it("a node that receives no messages stays unreachable, although it can send", () => {
    forEachSeed(50, (seed) => {
      const { network } = five(seed);
      network.cut(OTHERS, [0], "one-way");
      network.until(() => network.views(0).every((view) => view === "unreachable"), 10_000);
      const outages = new Outages(network, ({ observer }) => observer !== 0);
      network.run(60_000);
      expect(network.views(0)).toEqual(OTHERS.map(() => "unreachable"));
      expect(outages.verdicts).toBe(0);
      network.heal();
      network.until(() => network.views(0).every((view) => view === "reachable"), 5000);
    });
  });
});
