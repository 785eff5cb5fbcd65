import { ClusterError, type ClusterSettings, type ClusterSystem } from "@rollcall/cluster";
import { checkOptionNames } from "@rollcall/core/internal";
import type { Invariant, Scene, Violation } from "./invariant.js";
import { makeScenario } from "./make-scenario.js";
import type { Operation } from "./operation.js";
import { type RunOptions, type RunResult, runScenario } from "./run-scenario.js";
import type { Scenario, ScenarioOptions } from "./scenario.js";
import { SimulationFailure, type SimulationResult } from "./simulation-failure.js";

export interface SimulationOptions extends ScenarioOptions {
  /** Determines the scenario, the network's behaviour and the random numbers of each node. */
  readonly seed: number;
  /** Replaces the generated operations, for example to reproduce a failure. */
  readonly operations?: readonly Operation[];
  /** Changes the settings of every node, after the scenario has set the downing strategy and the formation guard. */
  readonly configure?: (settings: ClusterSettings) => void;
  /** Called with every node that starts, so that you can run your own program on it. */
  readonly onStart?: (system: ClusterSystem, scene: Scene) => void;
  /** Called with one line for each event: the virtual time, the node and what happened. */
  readonly onTrace?: (line: string) => void;
  /** Your own invariants, in addition to the built-in ones. Called once per run. */
  readonly invariants?: () => readonly Invariant[];
  /** Whether to check an invariant, by its name. Default: all of them. */
  readonly checks?: (invariant: string) => boolean;
  /** How soon after the last fault all nodes have to agree, in virtual milliseconds. Default 120,000. */
  readonly agreeWithinMs?: number;
  /** Whether to down dead nodes by hand at the end, for clusters without automatic downing. Default false. */
  readonly downsTheDead?: boolean;
  /** How often to repeat a failed run with fewer operations to find the relevant ones. Default 300; 0 turns it off. */
  readonly shrinkAttempts?: number;
}

const OPTION_NAMES = [
  "seed",
  "nodes",
  "steps",
  "plannedMoves",
  "operations",
  "configure",
  "onStart",
  "onTrace",
  "invariants",
  "checks",
  "agreeWithinMs",
  "downsTheDead",
  "shrinkAttempts",
] satisfies (keyof SimulationOptions)[];

/**
 * Runs one random scenario of a cluster in virtual time and checks the invariants throughout.
 *
 * @throws SimulationFailure on a violation; its message says how to reproduce it
 */
export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  checkOptionNames("simulate", options, OPTION_NAMES, (why) => new ClusterError("INVALID_SETTING", why));
  const { seed, shrinkAttempts = 300 } = options;
  const scenario = makeScenario(seed, options);
  const { operations = scenario.operations } = options;
  const run = (some: readonly Operation[]) => runScenario(seed, scenario, some, runOptions(options));
  const { violation, ...result } = await run(operations);
  if (violation !== undefined) throw await explainFailure(seed, scenario, violation, operations, shrinkAttempts, run);
  return { ...result, seed, about: scenario.about, operations };
}

async function explainFailure(
  seed: number,
  scenario: Scenario,
  violation: Violation,
  operations: readonly Operation[],
  attempts: number,
  run: (operations: readonly Operation[]) => Promise<RunResult>,
): Promise<SimulationFailure> {
  let seen = violation;
  const needed = await shrink(operations, attempts, async (some) => {
    const { violation: again } = await run(some);
    // A violation of another invariant is a different failure.
    if (again?.invariant !== violation.invariant) return false;
    seen = again;
    return true;
  });
  return new SimulationFailure(seed, scenario, seen, needed);
}

function runOptions(options: SimulationOptions): RunOptions {
  return {
    agreeWithinMs: options.agreeWithinMs ?? 120_000,
    downsTheDead: options.downsTheDead ?? false,
    invariants: options.invariants ?? (() => []),
    configure: options.configure,
    onStart: options.onStart,
    onTrace: options.onTrace,
    checks: options.checks ?? (() => true),
  };
}

/**
 * Removes the items that a failure does not need: halves first, then smaller and smaller parts (Zeller and Hildebrandt,
 * "Simplifying and Isolating Failure-Inducing Input", IEEE TSE 28(2), 2002, the complements of ddmin).
 *
 * @param stillFails called with shorter and shorter lists, at most `attempts` times
 * @returns the shortest list that still fails
 */
export async function shrink<T>(
  items: readonly T[],
  attempts: number,
  stillFails: (items: readonly T[]) => Promise<boolean>,
): Promise<readonly T[]> {
  let kept = items;
  let left = attempts;
  for (let size = Math.ceil(kept.length / 2); size >= 1;) {
    let removedSome = false;
    for (let at = 0; at < kept.length && left > 0;) {
      const without = [...kept.slice(0, at), ...kept.slice(at + size)];
      left--;
      if (await stillFails(without)) {
        kept = without;
        removedSome = true;
      } else {
        at += size;
      }
    }
    if (left === 0) break;
    if (size > 1) size = Math.ceil(size / 2);
    else if (!removedSome) break;
  }
  return kept;
}
