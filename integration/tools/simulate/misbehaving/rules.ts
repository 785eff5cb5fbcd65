import type { APPLICATION_RULES } from "../applications/rules.ts";
import type { GUARANTEES } from "../stored/rules.ts";

/** The invariants of scenarios with misbehaving programs. Each name begins with its topic. */
export const RULES = Object.freeze({
  writable: "fences: after the healing, every entity can write again",
  jobWritable: "fences: after the healing, a job can write again",
  hasFence: "fences: planned moves need no registry",
  keepsState: "state: planned moves keep every state",
  keepsWhileBusy: "state: a leave keeps every state while another member is busy",
  retriesHook: "state: a hook that fails once loses no state",
  keepsUnreadable: "state: a state that one node cannot read is kept",
  namesUnreadable: "state: a call to an unreadable state fails with an error that names it",
  tellsLoss: "state: the log and terminated report each loss",
  polite: "waits: polite keys are not affected by misbehaving ones",
  moveEnds: "waits: a call that never ends delays a move for a limited time",
  leaveEnds: "waits: a leave ends within 16 s",
  noLoop: "waits: an entity that stops itself does not restart in a loop",
  givenUp: "waits: a call that was given up is not begun",
  notIdle: "streams: a stream keeps its entity from being idle",
  endsFirst: "streams: a stream has ended before onPassivate",
  endsWithReader: "streams: a stream ends when its reader goes",
  survivesJoin: "streams: a node that joins cuts no short stream",
  once: "jobs: no time runs twice",
  onceIfBlocking: "jobs: a run that blocks is not repeated",
  onceAfterPause: "jobs: an owner that wakes from a pause doubles no run",
  oneCluster: "partitions: restarted nodes form no second cluster",
  survives: "partitions: a crash ends no other node",
  linkResolved: "partitions: a broken link is resolved within a minute",
  recovers: "partitions: all nodes are up within two minutes after a fault",
  waitsForOwner: "after a crash: calls that were never sent wait for the next owner",
});

/** The invariants of scenarios with lists, idempotency keys and sends. */
export const TRANSFER_RULES = Object.freeze({
  entries: "lists: no stored entry is lost, doubled or out of order",
  reads: "lists: a read returns the entries of the list",
  noOrphan: "lists: a record names each of its pages",
  callOnce: "receipts: a call with a key takes effect once, and has one result",
  committed: "sends: only a committed send takes effect",
  inOrder: "sends: no send is doubled or out of order",
  cursor: "sends: a receiver remembers what its sender may repeat",
  whole: "sends: each transfer is credited or refunded, and the sum is whole",
  tidy: "upkeep: no dead page, receipt, channel, cursor or alarm is left",
});

export type Rule =
  | (typeof APPLICATION_RULES)[keyof typeof APPLICATION_RULES]
  | (typeof TRANSFER_RULES)[keyof typeof TRANSFER_RULES]
  | (typeof RULES)[keyof typeof RULES]
  | (typeof GUARANTEES)[keyof typeof GUARANTEES];

/** The first violation of a rule in a scenario. */
export interface Violation {
  readonly invariant: string;
  readonly message: string;
}
