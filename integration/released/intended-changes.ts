import { FIRST_RELEASE } from "./releases.ts";

/** What the comparison with the declarations of a release leaves out. Each entry has its reason. */
export interface Exceptions {
  /** Exports that programs do not use, as `Name` or `Name.member`. */
  readonly notForPrograms: Readonly<Record<string, string>>;
  /** Results that a function also accepts. Programs can read all they could, but new members need not be optional. */
  readonly madeByRollcall: Readonly<Record<string, string>>;
}

export const NO_EXCEPTIONS: Exceptions = { notForPrograms: {}, madeByRollcall: {} };

/** These lists may only shrink, and no other release gets one. See docs/decisions/0020-members-that-only-the-node-calls.md. */
const OF_FIRST_RELEASE: Exceptions = {
  notForPrograms: {
    "ActorRuntime.constructor": "its parameter has more members, and programs only pass on the one that they received",
    "ClusterControl.constructor": "only its node has the parameter",
    "ConformanceCase.run": "only the conformance suite has the parameter",
    Ping: "programs only send and pass on messages, and a ping may have further elements",
    "SimulationFailure.constructor": "only the simulation has the parameters",
  },
  madeByRollcall: {
    ClusterExplanation: "programs only pass on results of `explain()`",
  },
};

export function exceptionsOf(commit: string): Exceptions {
  return commit === FIRST_RELEASE ? OF_FIRST_RELEASE : NO_EXCEPTIONS;
}
