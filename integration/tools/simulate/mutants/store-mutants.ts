import type { Mutant } from "../lib/bundle.ts";
import { GUARANTEES } from "../stored/rules.ts";

const STORAGE = "packages/actors/src/storage";

const FAULTS: readonly Mutant[] = [
  {
    invariant: GUARANTEES.kept,
    fault: "a fenced write counts as written",
    file: "packages/actors/src/storage/io/commit-queue.ts",
    edits: [['if (results[at] === "ok") writer.written(', "if (results[at]) writer.written("]],
  },
  {
    invariant: GUARANTEES.durable,
    fault: "a commit that has failed counts as written",
    focus: "the store (fails|is cut off)",
    file: "packages/actors/src/storage/io/commit-queue.ts",
    edits: [["void this.repeat(failed, error, begunAt);", "for (const { writer } of failed) writer.written();"]],
  },
  {
    invariant: GUARANTEES.durable,
    fault: "a response waits for the commit in flight, and not for its own",
    file: `${STORAGE}/gate/output-gate.ts`,
    edits: [["needsNext ? this.#next : this.#inFlight?.outputs;", "this.#inFlight?.outputs ?? this.#next;"]],
  },
  {
    invariant: GUARANTEES.durable,
    fault: "the error of a method does not wait for earlier writes",
    file: `${STORAGE}/gate/turn.ts`,
    edits: [["this.gate.undo(this);", "this.gate.undo(this);\nreturn this.#end.fail(thrown);"]],
  },
  {
    invariant: GUARANTEES.durable,
    fault: "the values of a stream do not wait for the commit",
    file: `${STORAGE}/instance/stored-instance.ts`,
    edits: [["if (this.isOpen()) return value;", "return value;"]],
  },
  {
    invariant: GUARANTEES.durable,
    fault: "calls to other actors do not wait for the commit",
    file: "packages/actors/src/kernel/definition/reference.ts",
    edits: [["const scope = outputScope();", "const scope = undefined;"]],
  },
  {
    invariant: GUARANTEES.durable,
    fault: "topic messages do not wait for the commit",
    file: "packages/topics/src/topic.ts",
    edits: [["const scope = outputScope();", "const scope = undefined;"]],
  },
  {
    invariant: GUARANTEES.atomic,
    fault: "the writes of a method that throws are committed",
    file: `${STORAGE}/gate/turn.ts`,
    edits: [["this.gate.undo(this);", ""]],
  },
  {
    invariant: GUARANTEES.alarmKept,
    fault: "an alarm that its handler has set again is deleted",
    file: `${STORAGE}/alarms/instance-alarms.ts`,
    edits: [["firing.next === alarm ? alarm.successor : firing.next", "undefined"]],
  },
  {
    invariant: GUARANTEES.alarmKept,
    fault: "the alarms in the store do not wake their actors",
    file: "packages/actors/src/storage/alarms/type-alarms.ts",
    edits: [["this.#timers.list(nameOf(key), at);", ""]],
  },
  {
    invariant: GUARANTEES.alarmDue,
    fault: "a deleted alarm stays in the store",
    file: `${STORAGE}/gate/contents.ts`,
    edits: [["return { state, alarms };", "return { state, alarms: alarms.filter(({ at }) => at !== null) };"]],
  },
  {
    invariant: GUARANTEES.writable,
    fault: "an instance keeps running after a failed commit",
    file: `${STORAGE}/gate/output-gate.ts`,
    edits: [["this.drop();", ""]],
  },
  {
    invariant: GUARANTEES.jobOnce,
    fault: "a job claims a time without comparing it with the stored one",
    focus: "timeoutDowning.*partition while the store is cut off",
    file: "packages/schedule/src/job-record.ts",
    edits: [["|| wanted.at > before", "|| true"]],
  },
  {
    invariant: GUARANTEES.atomic,
    fault: "each write of a task or a timer commits the running method",
    file: `${STORAGE}/gate/one-draft.ts`,
    edits: [["call === undefined && this.#isUntouched()", "false"]],
  },
  {
    invariant: GUARANTEES.undoneRead,
    fault: "a task or a timer goes on after it has read a write that was undone",
    file: `${STORAGE}/gate/one-draft.ts`,
    edits: [["touched === undefined || gate.queue === undefined", "true"]],
  },
  {
    invariant: GUARANTEES.durable,
    fault: "the response of a query does not wait for the commit",
    file: "packages/actors/src/kernel/lifecycle/query-run.ts",
    edits: [["!storage?.isCommitting", "true"]],
  },
  {
    invariant: GUARANTEES.oneInstance,
    fault: "a throttled node notices a partition by its stretched clock",
    focus: "^\\d\\d nodes, leaseMajority.*long throttled partition",
    file: "packages/swim/src/probing/deadline.ts",
    edits: [["ownsNothing?.()", "true"]],
  },
];

/** The faults that the invariants of scenarios with a store have to detect. */
export const STORE_MUTANTS: readonly Mutant[] = FAULTS.map((mutant) => ({ ...mutant, stored: true }));
