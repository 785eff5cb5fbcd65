import type { Mutant } from "../lib/bundle.ts";
import { OUTAGE_RULES } from "../outages/rules.ts";
import { SIDE_RULES } from "../sides/rules.ts";

const RECORD = "packages/membership/src/record";
const KEEPER = "packages/membership/src/node/record-keeper.ts";

const FAULTS: readonly Mutant[] = [
  {
    invariant: OUTAGE_RULES.inBeforeUp,
    fault: "the leader does not wait for the record",
    file: KEEPER,
    edits: [["if (!this.decides) return true;", "if (!this.decides || this.#side.isUp(this.#own.id)) return true;"]],
  },
  {
    invariant: OUTAGE_RULES.inBeforeUp,
    fault: "the record goes on deciding beside a node that does not keep it",
    file: `${RECORD}/enrolment.ts`,
    edits: [["this.#places.set(nodeId, places);", "this.#places.set(nodeId, places ?? []);"]],
  },
  {
    invariant: OUTAGE_RULES.keysReturn,
    fault: "a tombstone downs no member",
    file: KEEPER,
    edits: [["core.downAll(record?.tombstones ?? []);", ""]],
  },
  {
    invariant: OUTAGE_RULES.recorded,
    fault: "a node that has left stays in the record",
    file: `${RECORD}/enrolment.ts`,
    edits: [["filter((id) => side.isGone(id))", "filter(() => false)"]],
  },
  {
    invariant: OUTAGE_RULES.rest,
    fault: "nodes follow the record at rest",
    file: KEEPER,
    edits: [["const follows = !isSettled ||", "const follows = true ||"]],
  },
  {
    invariant: OUTAGE_RULES.keysReturn,
    fault: "only the leader speaks for a side",
    file: `${RECORD}/dispute.ts`,
    edits: [["TURN_MS * Math.log2(1 + rank)", "1e9 * rank"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "an objection does not count",
    file: `${RECORD}/accusation-clock.ts`,
    edits: [["new Set(accusation?.objectors)", "new Set()"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "the smaller side keeps the accusation",
    file: `${RECORD}/dispute.ts`,
    edits: [["one.size > other.size", "one.size < other.size"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "a silent member gets too little patience",
    file: `${RECORD}/record-times.ts`,
    edits: [
      ["2.2 * noticeMs", "noticeMs"],
      ["stoppedMs: 2.5 * stopMs", "stoppedMs: stopMs"],
    ],
  },
  {
    invariant: SIDE_RULES.oneInstance,
    fault: "the record confirms an accused node",
    file: `${RECORD}/confirmation.ts`,
    edits: [[" || isAccused(record, selfId)", ""]],
  },
  {
    invariant: SIDE_RULES.oneInstance,
    fault: "a node that cannot read the record goes on beside silent members",
    file: `${RECORD}/one-instance.ts`,
    edits: [["(hasEnded ? 0 : graceMs)", "(hasEnded ? 0 : 1e9)"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "leases decide while the registry fails",
    file: KEEPER,
    edits: [["return this.#isOurs ||", "return (this.#isOurs && !this.#client.problem) ||"]],
  },
  {
    invariant: OUTAGE_RULES.keysReturn,
    fault: "a successor waits for the lease of its predecessor",
    file: `${RECORD}/succession.ts`,
    edits: [["if (!all.some(isProven) ||", "if (true ||"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "a new process succeeds a silent cluster without proof",
    file: `${RECORD}/succession.ts`,
    edits: [
      ["member.id !== own.id && this.#isNeighbour(member)", "true"],
      ["if (!all.some(isProven) ||", "if ("],
      ["if (2 * open.filter(", "if (0 * open.filter("],
    ],
  },
  {
    invariant: OUTAGE_RULES.healthyJob,
    fault: "a job with a store asks all members",
    file: "packages/schedule/src/node-schedule.ts",
    edits: [["if (this.#lock !== undefined) return", "if (false) return"]],
  },
  {
    invariant: OUTAGE_RULES.healthyKeys,
    fault: "a leaving node stops its keys before they can move",
    file: "packages/actors/src/ownership/delayed-moves.ts",
    edits: [["return guard.keepsOneSide &&", "return false &&"]],
  },
];

/** The faults that the scenarios with a backend have to detect. */
export const RECORD_MUTANTS = FAULTS.map((mutant): Mutant => ({ ...mutant, outages: true }));
