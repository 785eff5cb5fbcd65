import { describe, expect, it } from "vitest";
import { Outages } from "../support/outages.js";
import { SwimNetwork } from "../support/swim-network.js";

/** A day takes some minutes. An hour finds the same faults, as there is a suspicion about every ten seconds. */
const HOURS = Number(process.env.ROLLCALL_SWIM_HOURS ?? 1);
const HOUR_MS = 3_600_000;

describe(`a hundred nodes for ${HOURS} h`, () => {
  it(
    "with a message loss of 5 %, no member becomes unreachable",
    () => {
      const network = new SwimNetwork({ size: 100, loss: 0.05 });
      const outages = new Outages(network);
      network.run(HOURS * HOUR_MS);
      const count = (name: "failedProbes" | "probes" | "refutations") =>
        network.nodes.reduce((sum, { swim }) => sum + swim.counters[name], 0);
      // A probe fails if the direct ping or ack is lost, and so is one of the four messages on each of the three
      // indirect ways: 6.2 of 10,000. So some probes did fail.
      expect(count("failedProbes") / count("probes")).toBeGreaterThan(4e-4);
      expect(count("refutations")).toBeGreaterThan(100 * HOURS);
      expect([outages.verdicts, outages.downed]).toEqual([0, 0]);
    },
    // A longer run takes as long as it takes. The usual one has the time limit of all simulations.
    HOURS > 1 ? 0 : undefined,
  );
});
