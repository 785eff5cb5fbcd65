import type { Mutant } from "../lib/bundle.ts";
import { APPLICATION_MUTANTS } from "./application-mutants.ts";
import { ENTITY_MUTANTS } from "./entity-mutants.ts";
import { LEASE_MUTANTS } from "./lease-mutants.ts";
import { RECORD_MUTANTS } from "./record-mutants.ts";
import { SIDE_MUTANTS } from "./side-mutants.ts";
import { STORE_MUTANTS } from "./store-mutants.ts";
import { TENURE_MUTANTS } from "./tenure-mutants.ts";
import { TRANSFER_MUTANTS } from "./transfer-mutants.ts";

/** At least one mutant for each invariant, which proves that each can fail. */
export const MUTANTS: readonly Mutant[] = [
  ...APPLICATION_MUTANTS,
  ...ENTITY_MUTANTS,
  ...LEASE_MUTANTS,
  ...RECORD_MUTANTS,
  ...SIDE_MUTANTS,
  ...STORE_MUTANTS,
  ...TENURE_MUTANTS,
  ...TRANSFER_MUTANTS,
  {
    invariant: "statuses only move forward, and to removed only from down",
    fault: "the last message wins instead of the latest status",
    file: "packages/membership/src/members/membership-table.ts",
    edits: [
      [
        'if (!supersedes(entry, known)) return "known";',
        "if (!supersedes(entry, known)) this.#write({ ...entry, reachability: known.reachability }, known.status);",
      ],
      ["...mergeEntries(entry, known),", "...entry,"],
    ],
  },
  {
    invariant: "a removed incarnation never returns",
    fault: "tombstones are not found",
    file: "packages/membership/src/members/membership-table.ts",
    edits: [["return this.#until.has(nodeId);", "return nodeId === undefined;"]],
  },
  {
    invariant: "the events add up to the membership",
    fault: "the removal of a member is not published",
    file: "packages/cluster/src/node/cluster-events.ts",
    edits: [
      [
        "publish(change: Change): void {",
        'publish(change: Change): void {\n    if (change.kind === "membership" && change.to === "removed") return;',
      ],
    ],
  },
  {
    invariant: "there is one leader in one view",
    fault: "a leader continues to lead while it is unreachable",
    file: "packages/membership/src/leadership/leadership.ts",
    edits: [
      [
        "if (candidates.lowestUp?.node.id === id ||",
        'if ((candidates.lowestUp?.node.id === id && change.kind === "membership") ||',
      ],
    ],
  },
  {
    invariant: "systems do not mix",
    fault: "nodes of another system are accepted",
    file: "packages/membership/src/connections/handshake/offer-checks.ts",
    edits: [
      ["if (from.system !== self.system) {", "if (from.system.length > 64) {"],
      ["if (peer.system !== view.self.system) {", "if (peer.system.length > 64) {"],
    ],
  },
  {
    invariant: "no reachable node is downed",
    fault: "a member is downed as soon as its connection is lost",
    file: "packages/membership/src/node/shell/peer-events.ts",
    edits: [["core.dissociated(id);", 'core.dissociated(id);\n        core.moveTo(id, "down");']],
  },
  {
    invariant: "no queue grows without bound",
    fault: "all listed nodes are dialled at once",
    file: "packages/join/src/join-machine.ts",
    edits: [
      ["const room = () => this.#options.limits.maxConcurrentJoins - this.#underWay;", "const room = () => 1_000;"],
    ],
  },
  {
    invariant: "no queue grows without bound",
    fault: "connections to removed members stay open",
    file: "packages/membership/src/node/shell/peer-events.ts",
    edits: [["if (!shell.isMember(nodeId)) associations.close(nodeId);", ""]],
  },
  {
    invariant: "retries are bounded",
    fault: "an unreachable peer is dialled every millisecond",
    file: "packages/membership/src/connections/reconnector.ts",
    edits: [
      [
        "exponentialBackoff({ initialMs: 50, factor: 1.5, maxMs: 3_000 })",
        "exponentialBackoff({ initialMs: 1, factor: 1, maxMs: 1 })",
      ],
    ],
  },
  {
    invariant: "all nodes agree in time",
    fault: "differing digests are not repaired, neither by gossip nor after a ping",
    file: "packages/membership/src/gossip/gossip.ts",
    edits: [['if (!same && message.answer !== "no" &&', 'if (!same && table.size < 0 && message.answer !== "no" &&']],
  },
  {
    invariant: "all nodes agree in time",
    fault: "unreachable members are never downed",
    file: "packages/membership/src/node/cluster-core.ts",
    edits: [['for (const node of decision.down) this.#move(node.id, "down");', ""]],
  },
  {
    invariant: "all nodes agree in time",
    fault: "after a partition, neither of two clusters shuts down in favour of the other",
    file: "packages/membership/src/sides/rivals.ts",
    edits: [['return isLarger(this.side(now), theirs) ? "won" : "lost";', 'return "open";']],
  },
  {
    invariant: "only one cluster forms",
    fault: "the formation guard ignores the minimum number of members",
    file: "packages/membership/src/leadership/formation.ts",
    edits: [["if (reachable < options.minimumMembers) {", "if (reachable < 0) {"]],
  },
  {
    invariant: "there is one singleton among members",
    fault: "the new host of a singleton does not wait for the claims of others",
    file: "packages/actors/src/sharding/grants/ownership-machine.ts",
    edits: [['this.phase === "claiming" && this.#isPermitted()', 'this.phase === "claiming"']],
  },
  {
    invariant: "there is a singleton where there is a leader",
    fault: "a node without an instance does not report that",
    file: "packages/actors/src/sharding/grants/ownership-machine.ts",
    edits: [["return view === this.#view &&", "return false &&"]],
  },
  {
    invariant: "state that is handed over reaches the next instance",
    fault: "a leaving node does not hand over the state of a singleton",
    file: "packages/actors/src/sharding/ownership.ts",
    edits: [["await this.states.handOver(", "void Array.of("]],
    plannedMoves: true,
  },
  {
    invariant: "no number is given twice",
    fault: "a new instance handles calls before onActivate has ended",
    file: "packages/actors/src/sharding/activations/activation.ts",
    edits: [["await instance.onActivate?.(", "void instance.onActivate?.("]],
    plannedMoves: true,
  },
  {
    invariant: "every call ends",
    fault: "calls have no time-out",
    file: "packages/actors/src/kernel/calls/pending-calls.ts",
    edits: [["limitWait(clock, timeoutMs,", "limitWait(clock, Number.POSITIVE_INFINITY,"]],
  },
  {
    invariant: "a call ends with its own result",
    fault: "results are assigned to the following call",
    file: "packages/actors/src/kernel/calls/peer-channel.ts",
    edits: [
      [
        "const call = this.pending.take(number);",
        "const call = (isFailure ? undefined : this.pending.take(number + 1)) ?? this.pending.take(number);",
      ],
    ],
  },
  {
    invariant: "a call is handled once",
    fault: "a call to a singleton is repeated after its node is down",
    file: "packages/actors/src/kernel/calls/call-errors.ts",
    edits: [['new Set(["UNKNOWN_ACTOR",', 'new Set(["NODE_DOWN", "UNKNOWN_ACTOR",']],
    focus: "with actors",
    // The first node has the singleton. It handles calls whose responses never arrive, and then crashes.
    operations: [
      ...[0, 1, 2, 3, 4].map((node) => ({ kind: "start", node, thenMs: 3_000 }) as const),
      { kind: "one-way", from: [0], to: [1, 2, 3, 4], thenMs: 1_000 },
      { kind: "kill", node: 0, thenMs: 0 },
      { kind: "heal", thenMs: 30_000 },
    ],
  },
  {
    invariant: "a call that is refused is not handled",
    fault: "a node announces its shutdown before it has handled its last call",
    file: "packages/membership/src/node/leaving.ts",
    edits: [
      [
        "if (await finishWork()) await this.#sendLeaveMessage(withinMs);",
        "await this.#sendLeaveMessage(withinMs);\n        await finishWork();",
      ],
    ],
    plannedMoves: true,
  },
  {
    invariant: "calls of one caller to one actor keep their order",
    fault: "calls that an instance has refused are queued behind later ones",
    file: "packages/actors/src/sharding/routing/moving-calls.ts",
    edits: [["(this.#waiting[at - 1] as MovingCall).number > number", "number < 0"]],
    plannedMoves: true,
  },
  {
    invariant: "in planned moves, no call to a singleton fails",
    fault: "a call that an instance has refused is not repeated",
    file: "packages/actors/src/kernel/calls/call-errors.ts",
    edits: [['new Set(["UNKNOWN_ACTOR", "ACTOR_STOPPED", "SHUT_DOWN"])', "new Set()"]],
    plannedMoves: true,
  },
  {
    invariant: "in planned moves, a call fails only if it is refused with SHUT_DOWN",
    fault: "a node shuts down without announcing it",
    file: "packages/membership/src/node/leaving.ts",
    edits: [["if (await finishWork()) await this.#sendLeaveMessage(withinMs);", "await finishWork();"]],
    plannedMoves: true,
  },
  {
    invariant: "listings are complete when a node is up",
    fault: "joined() does not wait for the registrations of other nodes",
    file: "packages/cluster/src/control/cluster-control.ts",
    edits: [["await this.#node.actors.caughtUp();", ""]],
    plannedMoves: true,
  },
  {
    invariant: "planned moves come to an end",
    fault: "joined() is not notified when the node is up",
    file: "packages/membership/src/node/shell/shell-assembly.ts",
    edits: [["this.messenger.check();\n        this.waits.check();", "this.messenger.check();"]],
    plannedMoves: true,
  },
  {
    invariant: "receptionists agree when nodes do",
    fault: "receptionists with different digests do not synchronise",
    file: "packages/actors/src/kinds/receptionist/replication.ts",
    edits: [["if (!sameDigest(message.digest, this.directory.digest)) this.#differs(from, now);", ""]],
  },
  {
    invariant: "a shutdown releases everything",
    fault: "the failure detector continues after the shutdown",
    file: "packages/membership/src/node/shell/shell-assembly.ts",
    edits: [["this.detector.stop();", ""]],
  },
  {
    invariant: "nothing throws",
    fault: "a node wakes up continuously instead of at its next deadline",
    file: "packages/membership/src/node/cluster-core.ts",
    edits: [["this.#timer.ringBy(this.#nextAt());", "this.#timer.ringBy(0);"]],
  },
  {
    invariant: "the same seed gives the same trace",
    fault: "a node uses the random source of the process",
    file: "packages/membership/src/gossip/trickle.ts",
    edits: [["(2 * this.#random() - 1)", "(2 * Math.random() - 1)"]],
  },
];
