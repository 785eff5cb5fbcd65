import { FIFTH_RELEASE, FIRST_RELEASE, releasesSince } from "./releases.ts";

/** What the comparison with the declarations of a release leaves out. Each entry has its reason. */
export interface Exceptions {
  /** Exports that programs do not use, as `Name` or `Name.member`. */
  readonly notForPrograms: Readonly<Record<string, string>>;
  /** Results that a function also accepts. Programs can read all they could, but new members need not be optional. */
  readonly madeByRollcall: Readonly<Record<string, string>>;
}

export const NO_EXCEPTIONS: Exceptions = { notForPrograms: {}, madeByRollcall: {} };

/** These lists may only shrink, and no other release gets one. See docs/decisions/0020-what-a-release-has-declared-stays.md. */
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

/**
 * What the comparison reports for a release, because programs of later releases need the change. Each break has its step
 * under "Test doubles of context" in README.md. The list takes no further entry.
 */
export function breaksOf(commit: string): readonly RegExp[] {
  if (releasesSince(FIFTH_RELEASE).includes(commit)) return [];
  const override = /^the protected member context of DistributedActor .* cannot be overridden as it was/;
  const double = /^ActorContext .* is not accepted as it was: .* 'ActorContext': signal, fence$/;
  return commit === FIRST_RELEASE ? [override, double] : [override];
}
