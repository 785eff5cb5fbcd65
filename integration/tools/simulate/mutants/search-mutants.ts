import type { Patch } from "../lib/bundle.ts";

/** A fault in the rules of the cluster record that breaks an invariant of the search. */
export interface SearchMutant extends Patch {
  readonly fault: string;
  /** The name of a family of histories in which the search finds the fault. */
  readonly family: string;
}

const RECORD = "packages/membership/src/record";
const INEQUALITY = `${RECORD}/one-instance.ts`;
const CLAIM = `${RECORD}/rules/self-fencing.ts`;
const CONFIRMATION = `${RECORD}/rules/confirmation.ts`;
const SUCCESSION = `${RECORD}/rules/succession.ts`;
const MACHINE = `${RECORD}/machine/record-machine.ts`;
/** A node that suspends itself without the registry often stops in time in spite of a fault in another rule. */
const TWO_GO_ON = "a:continue b:continue";
const THREE_GO_ON = `${TWO_GO_ON} c:continue`;
const NO_DOWNING = ['if (nodeIds.length > 0) this.#emit({ kind: "down", nodeIds });', ""] as const;

export const SEARCH_MUTANTS: readonly SearchMutant[] = [
  {
    fault: "the record confirms an accused node",
    family: `partition of ${TWO_GO_ON}`,
    file: CONFIRMATION,
    edits: [[" || isAccused(record, side.selfId)", ""]],
  },
  {
    fault: "the grace never ends",
    family: `partition of ${TWO_GO_ON}`,
    file: INEQUALITY,
    edits: [["(hasEnded ? 0 : graceMs)", "(hasEnded ? 0 : 1e9)"]],
  },
  {
    fault: "a record without an accusation confirms a node for as long as any other",
    family: `partition of ${TWO_GO_ON}`,
    file: INEQUALITY,
    edits: [["Math.min(undisputedUntil, missingSince + undisputedMs)", "undisputedUntil"]],
  },
  {
    fault: "the accuser does not wait for the grace",
    family: `partition of ${THREE_GO_ON}`,
    file: INEQUALITY,
    edits: [["missingSince + noticeMs + graceMs", "-Infinity"]],
  },
  {
    fault: "the accuser does not wait for confirmations from before its accusation",
    family: `partition of ${THREE_GO_ON}`,
    file: INEQUALITY,
    edits: [["accusedAt + confirmedMs;", "accusedAt;"]],
  },
  {
    fault: "the accuser does not wait for confirmations from before the calm",
    family: `two faults of ${THREE_GO_ON}`,
    file: INEQUALITY,
    edits: [["calmSince + confirmedMs,", "-Infinity,"]],
  },
  {
    fault: "the accuser does not wait for confirmations from the calm",
    family: `partition of ${TWO_GO_ON}`,
    file: INEQUALITY,
    edits: [["missingSince + noticeMs + undisputedMs", "-Infinity"]],
  },
  {
    fault: "the accuser does not wait for the instances to stop",
    family: `partition of ${THREE_GO_ON}`,
    file: INEQUALITY,
    edits: [["afterElection) + stoppedMs", "afterElection)"]],
  },
  {
    fault: "a minority does not wait for a majority",
    family: `partition of ${THREE_GO_ON}`,
    file: INEQUALITY,
    edits: [["suspendedAt + electionMs", "suspendedAt"]],
  },
  {
    fault: "a minority stops waiting as soon as it misses only half of the members",
    family: `two faults of ${THREE_GO_ON}`,
    file: INEQUALITY,
    edits: [["missedMostAt + noticeMs", "missedMostAt"]],
  },
  {
    fault: "half of the members count as a majority",
    family: `partition of ${TWO_GO_ON}`,
    file: CONFIRMATION,
    edits: [["side.weight.size > mayAccuse.length", "side.weight.size >= mayAccuse.length"]],
  },
  {
    fault: "a silent member counts as ended",
    family: `partition of ${TWO_GO_ON}`,
    file: `${RECORD}/rules/accusation-clock.ts`,
    edits: [["return hasEnded && !this.#objectors.has(id);", "return true;"]],
  },
  {
    fault: "a claim never lapses",
    family: "newcomer beside a",
    file: INEQUALITY,
    edits: [["lastReadAt + SELF_FENCE_MS", "lastReadAt + 1e9"]],
  },
  {
    fault: "a read that accuses a node renews its claim",
    family: "failing writes of a",
    file: CLAIM,
    edits: [["if (!isBySuccessor(record?.accusation)) ", ""]],
  },
  {
    fault: "the only node keeps its claim without the lease",
    family: "two outages of a",
    file: CLAIM,
    edits: [[" || this.lacksLease)", ")"]],
  },
  {
    fault: "the read of a member that stands in counts from the question",
    family: "newcomer beside a b",
    file: MACHINE,
    edits: [[" - message.readAgoMs", ""]],
  },
  {
    fault: "a member stands in with a read that accuses the node",
    family: "failing writes of a b",
    file: MACHINE,
    edits: [["return isCleared && readAt", "return readAt"]],
  },
  {
    fault: "a successor does not wait",
    family: "newcomer beside a",
    file: INEQUALITY,
    edits: [["accusedAt + withinMs - ", "accusedAt - "]],
  },
  {
    fault: "a node promises to stop as soon as its claim lapses",
    family: "newcomer beside a",
    file: INEQUALITY,
    edits: [["return SELF_FENCE_MS + stoppedMs;", "return SELF_FENCE_MS;"]],
  },
  {
    fault: "a successor takes the lease for free without holding it",
    family: "newcomer beside a",
    file: SUCCESSION,
    edits: [["const isFree = isLeaseFree && ", "const isFree = "]],
  },
  {
    fault: "a free lease shortens the wait for several nodes that suspend themselves",
    family: "two outages of a b",
    file: SUCCESSION,
    edits: [["promise.endsWithLease && ", ""]],
  },
  {
    fault: "a successor with proof of one end replaces a silent majority",
    family: `restart in ${THREE_GO_ON}`,
    file: SUCCESSION,
    edits: [["if (2 * open.filter(", "if (0 * open.filter("]],
  },
  {
    fault: "a cluster does not end the accusation of a successor",
    family: `newcomer beside ${TWO_GO_ON}`,
    file: `${RECORD}/rules/dispute.ts`,
    edits: [["const { by } = accusation;", "const { by } = accusation; if (isBySuccessor(accusation)) return false;"]],
  },
  {
    fault: "a successor takes a node that goes on for one that suspends itself",
    family: "newcomer beside a b:continue",
    file: `${RECORD}/promise.ts`,
    edits: [["suspends: chosen.every(", "suspends: chosen.some("]],
  },
  {
    fault: "a node that has promised to suspend itself goes on without the registry",
    family: "newcomer beside a b",
    file: CLAIM,
    edits: [['promise.withoutRegistry === "suspend"', 'promise.withoutRegistry === "continue"']],
  },
  {
    fault: "neither the record of another cluster nor its tombstones expel a node",
    family: `newcomer beside ${TWO_GO_ON}`,
    file: MACHINE,
    edits: [
      ["if (isForeign || wasSuspended || record.tombstones.includes(selfId))", "return undefined; if (false)"],
      NO_DOWNING,
    ],
  },
  {
    fault: "a tombstone downs no member",
    family: `partition of ${TWO_GO_ON}`,
    file: MACHINE,
    edits: [NO_DOWNING],
  },
];
