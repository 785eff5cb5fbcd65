import type { ClusterSettings } from "@rollcall/cluster";
import { SimulationFailure, type SimulationOptions, simulate } from "@rollcall/testkit";
import { EntitiesProgram } from "../entities/entities-program.ts";
import { FencedProgram } from "../fences/fenced-program.ts";
import type { Report, Task } from "./protocol.ts";

/** The nodes use a secret in one of this many seeds. */
const SECRETS = 4;

/** Runs the scenario of one seed. With `onTrace`, a failing scenario is not shortened. */
export async function runScenario(
  { check, nodes, operations, plannedMoves, seed, shrinkAttempts, steps, twice }: Task,
  onTrace?: (line: string) => void,
): Promise<Report> {
  const configure = (settings: ClusterSettings) => {
    if (seed % SECRETS === 0) settings.secret = "known to every node";
  };
  let program: EntitiesProgram | undefined;
  let fenced: FencedProgram | undefined;
  const options: Omit<SimulationOptions, "seed"> = {
    nodes,
    steps,
    ...(plannedMoves !== undefined && { plannedMoves }),
    ...(operations !== undefined && { operations }),
    ...(shrinkAttempts !== undefined && { shrinkAttempts }),
    configure,
    // A failing scenario is repeated, each time with a new program.
    invariants: () => {
      program = new EntitiesProgram({ seed, isPlanned: plannedMoves === true, onTrace });
      fenced = new FencedProgram(seed);
      return [...program.invariants, ...fenced.invariants];
    },
    onStart: (system, scene) => {
      program?.start(system, scene);
      fenced?.start(system, scene);
    },
    checks: (invariant: string) => check === undefined || invariant.includes(check),
    ...(onTrace === undefined ? {} : { onTrace, shrinkAttempts: 0 }),
  };
  try {
    const { operations: _, ...result } = await simulate({ seed, ...options });
    if (twice) {
      const again = await simulate({ seed, ...options });
      if (again.trace !== result.trace) {
        const traces = `${result.trace} and ${again.trace}`;
        const message = `With seed ${seed} (${result.about}) two runs differ: traces ${traces}`;
        return { kind: "failed", seed, invariant: "the same seed gives the same trace", message };
      }
    }
    return { kind: "held", ...result };
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error;
    const { message, operations, violation } = error;
    return { kind: "failed", seed, invariant: violation.invariant, message, operations };
  }
}
