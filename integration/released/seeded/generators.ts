import { runApplications } from "../../tools/simulate/applications/run-applications.ts";
import { runMisbehaving } from "../../tools/simulate/misbehaving/run-misbehaving.ts";
import { runStored } from "../../tools/simulate/stored/run-stored.ts";
import { runTransfers } from "../../tools/simulate/transfers/run-transfers.ts";
import { market } from "./market/market.ts";
import type { Meter } from "./meter.ts";
import { RECIPES } from "./recipes.ts";
import { playService, type Service } from "./service.ts";

/** Plays the program of a seed. @returns a description of the program */
type Generator = (seed: number, meter: Meter) => Promise<string>;

/** The simulation judges its own rules elsewhere. The last release may violate a rule that was added later. */
function simulated(run: typeof runStored): Generator {
  return async (seed, meter) => {
    const report = await run({ seed, nodes: [2, 4], steps: 0, twice: false }, undefined, meter);
    return report.kind === "held" ? report.about : report.message;
  };
}

export const GENERATORS = {
  applications: simulated(runApplications),
  misbehaving: simulated(runMisbehaving),
  stored: simulated(runStored),
  transfers: simulated(runTransfers),
  recipes: (seed, meter) => playService(RECIPES[seed % RECIPES.length] as Service, seed, meter),
  market: (seed, meter) => playService(market(seed, meter), seed, meter),
} satisfies Record<string, Generator>;

export type GeneratorName = keyof typeof GENERATORS;
