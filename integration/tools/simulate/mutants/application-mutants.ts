import { APPLICATION_RULES as RULES } from "../applications/rules.ts";
import type { Mutant } from "../lib/bundle.ts";

const MOMENTS = "packages/actors/src/kernel/extensions/leave-moments.ts";

/** The faults that the invariants of ordinary applications have to detect. */
export const APPLICATION_MUTANTS: readonly Mutant[] = [
  {
    invariant: RULES.keepsState,
    fault: "the time of a leave with a grace period is up too early",
    file: MOMENTS,
    edits: [["after(handover, 0.9)", "after(handover, 0.7)"]],
    applications: true,
  },
  {
    invariant: RULES.keepsState,
    fault: "the time of system.shutdown() is up too early",
    file: MOMENTS,
    edits: [["start + 5 * stepMs", "start + 4 * stepMs"]],
    applications: true,
  },
  {
    invariant: RULES.countsLoss,
    fault: "a leaving node does not count the states that it loses",
    file: "packages/actors/src/kernel/extensions/handover-tally.ts",
    edits: [["this.lostStates += states;", "void states;"]],
    applications: true,
  },
];
