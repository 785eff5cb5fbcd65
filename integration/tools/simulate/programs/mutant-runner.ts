/**
 * Runs seeds from 1 on until one fails, and prints the failure as a line of JSON. Bundled with a fault, and run in
 * its own process.
 */
import { describeScenario, type Operation } from "@rollcall/testkit";
import { runApplications } from "../applications/run-applications.ts";
import type { Task } from "../lib/protocol.ts";
import { runScenario } from "../lib/run-scenario.ts";
import { makeOutagePlan } from "../outages/outage-plan.ts";
import { runOutages } from "../outages/run-outages.ts";
import { runSides } from "../sides/run-sides.ts";
import { runStored } from "../stored/run-stored.ts";
import { makeStoredPlan } from "../stored/stored-plan.ts";
import { runTransfers } from "../transfers/run-transfers.ts";

export interface MutantTask {
  readonly lastSeed: number;
  /** Runs before the others. */
  readonly knownSeed?: number | undefined;
  /** Whether each seed runs twice, to compare the traces. */
  readonly twice: boolean;
  /** Whether the scenarios contain only planned moves. */
  readonly plannedMoves: boolean;
  /** Whether the actors have a store with faults. */
  readonly stored?: boolean;
  readonly transfers?: boolean;
  readonly applications?: boolean;
  readonly focus?: string | undefined;
  readonly operations?: readonly Operation[];
  /** Whether one fault strikes a supervised cluster. */
  readonly sides?: boolean;
  readonly outages?: boolean;
  /** The only invariant to check. Default: all. */
  readonly check?: string;
}

/** The seed that detected the fault and the violated invariant, if any. */
export interface Finding {
  readonly seed?: number;
  readonly invariant?: string;
}

// The pipe closes when the parent process ends, even if it is killed.
process.stdin.on("end", () => process.exit(1)).resume();

async function firstFailure({
  applications,
  knownSeed = 1,
  lastSeed,
  outages,
  plannedMoves,
  sides,
  stored,
  transfers,
  ...task
}: MutantTask): Promise<Finding> {
  const nodes: Task["nodes"] = sides ? [2, 30] : outages ? [1, 6] : stored ? [2, 20] : [5, 9];
  const scenario = plannedMoves ? ({ nodes: [3, 6], steps: 8, plannedMoves } as const) : { nodes, steps: 25 };
  const runWithStore = stored ? runStored : transfers ? runTransfers : applications ? runApplications : undefined;
  const run = runWithStore ?? (sides ? runSides : outages ? runOutages : runScenario);
  const makePlan = outages ? makeOutagePlan : stored ? makeStoredPlan : undefined;
  const about = (seed: number) => makePlan?.(seed, nodes).about ?? describeScenario(seed, scenario);
  const focus = makePlan || task.operations ? task.focus : undefined;
  const isInFocus = (seed: number) => focus === undefined || new RegExp(focus).test(about(seed));
  for (let turn = 0, tried = 0; tried <= lastSeed; turn++) {
    const seed = turn === 0 ? knownSeed : turn;
    if (turn === knownSeed || !isInFocus(seed)) continue;
    tried++;
    const report = await run({ ...scenario, ...task, seed, shrinkAttempts: 0 });
    if (report.kind === "failed") return { seed, invariant: report.invariant };
  }
  return {};
}

console.log(JSON.stringify(await firstFailure(JSON.parse(process.argv[2] ?? "{}") as MutantTask)));
// A failed run leaves promises that wait for virtual time.
process.exit();
