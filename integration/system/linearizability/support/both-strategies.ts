import type { Fault } from "./faults.ts";
import type { Strategy } from "./protocol.ts";
import { runTrial, type Tools, type TrialResult } from "./trial.ts";

const STRATEGIES: readonly Strategy[] = ["default", "leaseMajority"];

/** Runs one trial for each strategy without a backend, at the same time. If one throws, the other still cleans up first. */
export async function runBothStrategies(
  tools: Tools,
  seed: string,
  faultsOf: (strategy: Strategy) => readonly Fault[],
  signal: AbortSignal,
): Promise<TrialResult[]> {
  const trials = STRATEGIES.map((strategy) => runTrial(tools, { strategy, seed, faults: faultsOf(strategy), signal }));
  await Promise.allSettled(trials);
  return Promise.all(trials);
}
