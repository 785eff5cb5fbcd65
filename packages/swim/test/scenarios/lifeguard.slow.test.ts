import { SWIM_PRESETS, type SwimOptionsInput } from "@rollcall/swim";
import { describe, expect, it } from "vitest";
import { Outages } from "../support/outages.js";
import { SwimNetwork } from "../support/swim-network.js";

const { lan } = SWIM_PRESETS;

/** SWIM without Lifeguard: shortest suspicions, no buddy system, no local health. */
const PLAIN: SwimOptionsInput = { ...lan, confirmations: 0, buddy: false, maxLocalHealth: 0, checkers: 0 };

function underLoss(options: SwimOptionsInput, loss = 0.2): Outages {
  const network = new SwimNetwork({ size: 50, options, loss, seed: 3 });
  const outages = new Outages(network);
  network.run(180_000);
  return outages;
}

/** Half of the nodes run only for a moment now and then, as on overloaded machines. */
function underLoad(options: SwimOptionsInput): { healthy: Outages; network: SwimNetwork } {
  const network = new SwimNetwork({ size: 20, options, seed: 3, latencyMs: [1, 30] });
  const healthy = new Outages(network, ({ subject }) => subject >= 10);
  const run = (index: number) => {
    network.resume(index);
    network.at(150 * network.random(), () => {
      network.pause(index);
      // Too short to be detected as a stall, so that only Lifeguard helps.
      network.at(90 * network.random(), () => run(index));
    });
  };
  for (let index = 0; index < 10; index++) run(index);
  network.loss = 0.25;
  network.run(120_000);
  return { healthy, network };
}

describe("parts of Lifeguard", () => {
  it("with a message loss of 20 %, members become unreachable without Lifeguard, and none does with it", () => {
    expect(underLoss(lan).verdicts).toBe(0);
    expect(underLoss(PLAIN).verdicts).toBeGreaterThan(20);
  });

  it("members become unreachable if suspicions do not wait for confirmations", () => {
    expect(underLoss({ ...lan, confirmations: 0 }, 0.4).verdicts).toBeGreaterThan(5);
    expect(underLoss(lan, 0.3).verdicts).toBe(0);
  });

  it("suspicions spread further before their refutation without the buddy system", () => {
    const without = underLoss({ ...lan, buddy: false }).suspicions;
    expect(without).toBeGreaterThan(1.5 * underLoss(lan).suspicions);
  });

  it("overloaded nodes suspect far more healthy members without local health", () => {
    const suspicions = (options: SwimOptionsInput) => underLoad(options).healthy.suspicions;
    expect(suspicions({ ...lan, maxLocalHealth: 0 })).toBeGreaterThan(1.5 * suspicions(lan));
  });
});
