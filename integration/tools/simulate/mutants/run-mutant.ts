import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { ALL_SHARDS, FEW_SHARDS, type Mutant, NODE_FLAGS, withBundle, withShards } from "../lib/bundle.ts";
import type { Finding, MutantTask } from "../programs/mutant-runner.ts";

/** Enough for several hundred seeds on a busy machine. */
export const TIMEOUT_MS = 480_000;

/** The invariant that needs two runs of each seed. */
const TWICE = "the same seed gives the same trace";

/** Searches for a seed that detects a fault: `knownSeed`, then from 1 to `lastSeed`. */
export async function runMutant(mutant: Mutant, lastSeed: number, knownSeed?: number): Promise<Finding> {
  const { invariant: check, outages = false, plannedMoves = false, sides = false, stored = false } = mutant;
  const { applications = false, focus, operations, transfers = false } = mutant;
  const scenarios = {
    applications,
    outages,
    plannedMoves,
    sides,
    stored,
    transfers,
    focus,
    ...(operations && { operations }),
  };
  return await run({ lastSeed, knownSeed, twice: check === TWICE, check, ...scenarios }, mutant);
}

async function run(task: MutantTask, ...mutants: Mutant[]): Promise<Finding> {
  const shards = task.applications ? ALL_SHARDS : FEW_SHARDS;
  return await withBundle("mutant-runner", [withShards(shards), ...mutants], async (program) => {
    const args = [...NODE_FLAGS, program, JSON.stringify(task)];
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: TIMEOUT_MS });
    return JSON.parse(stdout) as Finding;
  });
}
