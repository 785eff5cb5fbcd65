import type { Mutant } from "../lib/bundle.ts";
import { OUTAGE_RULES } from "../outages/rules.ts";
import { SIDE_RULES } from "../sides/rules.ts";

const RECORD = "packages/membership/src/record";
const MACHINE = `${RECORD}/machine/record-machine.ts`;

const FAULTS: readonly Mutant[] = [
  {
    invariant: OUTAGE_RULES.inBeforeUp,
    fault: "the leader does not wait for the record",
    file: MACHINE,
    edits: [["if (!this.decides) return true;", "if (!this.decides || this.#side.isUp(this.#own.id)) return true;"]],
  },
  {
    invariant: OUTAGE_RULES.inBeforeUp,
    fault: "the record goes on deciding beside a node that does not keep it",
    focus: "without the record",
    file: `${RECORD}/rules/enrolment.ts`,
    edits: [["places && { places, promise }", "{ places: places ?? [], promise }"]],
  },
  {
    invariant: OUTAGE_RULES.keysReturn,
    fault: "a tombstone downs no member",
    file: MACHINE,
    edits: [["if (nodeIds.length > 0) this.#emit", "if (false) this.#emit"]],
  },
  {
    invariant: OUTAGE_RULES.recorded,
    fault: "a node that has left stays in the record",
    file: `${RECORD}/rules/enrolment.ts`,
    edits: [["filter((id) => side.isGone(id))", "filter(() => false)"]],
  },
  {
    invariant: OUTAGE_RULES.rest,
    fault: "nodes follow the record closely at rest",
    file: MACHINE,
    edits: [["const follows = !isSettled ||", "const follows = true ||"]],
  },
  {
    invariant: OUTAGE_RULES.keysReturn,
    fault: "only the leader speaks for a side",
    focus: "lacks the database.* at 0 for [2-4]\\d{4} ms; (a node crashes|a node is killed|machines)",
    file: `${RECORD}/rules/dispute.ts`,
    edits: [["RETRY_MS * Math.log2(1 + rank)", "1e9 * rank"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "an objection does not count",
    focus: "sidecar",
    file: `${RECORD}/rules/accusation-clock.ts`,
    edits: [["new Set(accusation?.objectors)", "new Set()"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "the smaller side keeps the accusation",
    focus: "^[3-6] nodes; partition",
    file: `${RECORD}/rules/dispute.ts`,
    edits: [["one.size > other.size", "one.size < other.size"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "a silent member gets too little patience",
    focus: "(stalls|partition).* for [78]\\d{3} ms",
    file: `${RECORD}/record-times.ts`,
    edits: [
      ["toleratedStallMs = 2 * noticeMs", "toleratedStallMs = noticeMs"],
      ["stoppedMs: holdMs + stopMs + stopMs / 2", "stoppedMs: 0"],
    ],
  },
  {
    invariant: SIDE_RULES.oneInstance,
    fault: "the record confirms an accused node",
    focus: "; partition",
    file: `${RECORD}/rules/confirmation.ts`,
    edits: [[" || isAccused(record, side.selfId)", ""]],
  },
  {
    invariant: SIDE_RULES.oneInstance,
    fault: "a node that cannot read the record goes on beside silent members",
    focus: "that go on.*cut off from all",
    file: `${RECORD}/one-instance.ts`,
    edits: [["(hasEnded ? 0 : graceMs)", "(hasEnded ? 0 : 1e9)"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "leases decide while the registry fails",
    focus: "the database (stops|falls silent) at 0 for [34]\\d{4} ms; (a node crashes|a node is killed|machines)",
    file: MACHINE,
    edits: [
      ["if (this.#isOurs || this.#listsKnownMember)", "if ((this.#isOurs || this.#listsKnownMember) && !this.problem)"],
    ],
  },
  {
    invariant: OUTAGE_RULES.keysReturn,
    fault: "a successor ignores the proof that its predecessor has ended",
    focus: "all crash",
    file: `${RECORD}/rules/succession.ts`,
    edits: [["const byProof = this.#dueByProof(record, all);", "const byProof = undefined;"]],
  },
  {
    invariant: OUTAGE_RULES.healthyStay,
    fault: "the members do not read the record at rest",
    focus: "^[2-6] nodes that go on.*; a filtered process starts at 0 for [34]\\d{4} ms$",
    file: MACHINE,
    edits: [["usualMs, now);\n    } else {", "usualMs, now);\n    } else if (false) {"]],
  },
  {
    invariant: SIDE_RULES.oneInstance,
    fault: "the only node goes on without the registry",
    focus: "^1 nodes; the oldest is isolated",
    file: `${RECORD}/rules/self-fencing.ts`,
    edits: [["const binds = applies &&", "const binds = false &&"]],
  },
  {
    invariant: OUTAGE_RULES.keysReturn,
    fault: "a successor waits for the lease of a cluster that has made a promise",
    focus: "^1 nodes; all are lost",
    file: `${RECORD}/rules/succession.ts`,
    edits: [["(hasLease || now >= askAt)", "hasLease"]],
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
    focus: "^[4-6] nodes; (machines|nodes are cut off).*; a node leaves",
    file: "packages/actors/src/sharding/moves/delayed-moves.ts",
    edits: [["return guard.isPatient &&", "return false &&"]],
  },
  {
    invariant: SIDE_RULES.oneInstance,
    fault: "a slot starts without the grant of a silent member, and without the lock",
    file: "packages/actors/src/sharding/shard-context.ts",
    edits: [
      [
        "mayStartWithout(missing: readonly string[]): boolean {",
        "mayStartWithout(missing: readonly string[]): boolean { return missing.every((nodeId) => this.#shard.host.guard.mayPassOver?.(nodeId));",
      ],
    ],
  },
];

/** The faults that the scenarios with a backend have to detect. */
export const RECORD_MUTANTS = FAULTS.map((mutant): Mutant => ({ ...mutant, outages: true }));
