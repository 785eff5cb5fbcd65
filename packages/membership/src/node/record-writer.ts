import { type Clock, wallTime } from "@rollcall/core";
import type { FailureDetector } from "../failure/failure-detector.js";
import type { KeptLease } from "../lease/kept-lease.js";
import type { Logger } from "../logging/logger.js";
import type { UniqueNode } from "../members/node.js";
import type { AccusationClock } from "../record/accusation-clock.js";
import {
  type ClusterRecord,
  formatRecord,
  founded,
  isAccused,
  isListed,
  type RecordedMember,
  revised,
} from "../record/cluster-record.js";
import type { Confirmation } from "../record/confirmation.js";
import { Dispute } from "../record/dispute.js";
import { Enrolment } from "../record/enrolment.js";
import { FormationHolder } from "../record/formation-holder.js";
import { Lockout, type OwnCredentials } from "../record/lockout.js";
import type { OwnSide, Role } from "../record/own-side.js";
import type { RecordClient } from "../record/record-client.js";
import { logWrite } from "../record/record-log.js";
import type { RecordPeers } from "../record/record-peers.js";
import type { RecordTimes } from "../record/record-times.js";
import { Succession } from "../record/succession.js";
import type { ClusterCore } from "./cluster-core.js";

/** How many members look after the list in the record, and how long each leaves it to the one before, in milliseconds. */
const CLERKS = 3;
const CLERK_MS = 500;

export interface RecordWriterContext {
  readonly self: UniqueNode;
  readonly own: RecordedMember;
  readonly core: ClusterCore;
  readonly side: OwnSide;
  readonly client: RecordClient;
  readonly peers: RecordPeers;
  readonly detector: FailureDetector;
  readonly formation: KeptLease;
  readonly accusations: AccusationClock;
  readonly confirmation: Confirmation;
  readonly times: RecordTimes;
  readonly holdMs: number;
  readonly credentials: OwnCredentials;
  readonly onExpelled: (reason: string) => void;
  readonly wasRefused: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when there is a reason to act again. */
  readonly onChange: () => void;
}

/** Asks the decision that fits the role of this node what to write into the cluster record, and writes it. */
export class RecordWriter {
  readonly dispute: Dispute;
  readonly enrolment: Enrolment;
  readonly succession: Succession;
  readonly holder: FormationHolder;
  readonly lockout: Lockout;
  readonly #context: RecordWriterContext;
  readonly #side: OwnSide;
  readonly #client: RecordClient;
  #behindSince = Infinity;
  #delegatedAt = -Infinity;
  #sharedSince = Infinity;

  constructor(context: RecordWriterContext) {
    const { accusations, client, detector, formation, onChange, own, peers, side, times } = context;
    this.#context = context;
    this.#side = side;
    this.#client = client;
    const dial = peers.dial.bind(peers);
    this.dispute = new Dispute({
      side,
      times,
      accusations,
      dial,
      callRoll: (needsAck) => detector.callRoll(needsAck),
    });
    const ask = (node: UniqueNode) => peers.tell(node, { kind: "enrol" });
    this.enrolment = new Enrolment({ side, own, ask, isOlder: (nodeId) => peers.isOlder(nodeId) });
    this.succession = new Succession({ side, own, accusations, dial, onChange });
    this.holder = new FormationHolder(formation);
    this.lockout = new Lockout(context);
  }

  /** @param role undefined while leases decide. @returns whether something is left to do */
  act(role: Role | undefined, record: ClusterRecord | undefined, now: number): boolean {
    const { core, formation, self } = this.#context;
    if (role === undefined) return this.#rebuild(record, now);
    if (role === "outsider" || record === undefined) return this.#found(record, now);
    this.#sharedSince = Infinity;
    if (role === "guest") this.succession.forget();
    const standsAccused = isAccused(record, self.id);
    const rank = this.#side.rank(core.leader?.node.id);
    const next = role === "member" ? this.dispute.next(record, rank, now) : undefined;
    // The holder may be among the accused. Most accusations end too soon for that to matter.
    const isLasting = [...core.missing].some(([, { since }]) => now - since > this.#context.times.stoppedMs);
    if (record.accusation?.by === self.id && isLasting) this.holder.standIn(now);
    const isSure = !standsAccused && (core.missing.size === 0 || this.#context.confirmation.isValid(now));
    if (core.table.lastUpNumber > 0) this.holder.keep(core.isLeader, isSure, now);
    // A removed node releases the lease if it is the last that has taken it.
    if (next !== undefined) this.#write(next, () => next.tombstones !== record.tombstones && formation.retake());
    if (next !== undefined || (role !== "guest" && !standsAccused && this.#enrol(record, rank, now))) return true;
    const isCalm = role === "member" && core.missing.size === 0 && record.accusation === undefined;
    const lockout = isCalm && core.isLeader ? this.lockout.next(record, now) : undefined;
    this.#write(lockout);
    return lockout !== undefined;
  }

  /** Writes what a member has decided, with the condition that its own write would have. */
  writeFor(member: UniqueNode, next: ClusterRecord): void {
    const { record } = this.#client;
    if (record === undefined || !this.#side.has(member.id)) return;
    if (record.id === next.id && record.revision + 1 === next.revision) this.#write(next);
    else this.#context.peers.tell(member, { kind: "record", text: formatRecord(record) });
  }

  /** After a change of the password, only the new nodes reach the registry. */
  #delegate(record: ClusterRecord, now: number): void {
    const { core, peers } = this.#context;
    if (this.#client.problem === undefined || core.missing.size > 0 || now < this.#delegatedAt + CLERK_MS) return;
    const next = this.enrolment.next(record, now);
    if (next === undefined) return;
    this.#delegatedAt = now;
    for (const { node } of this.enrolment.compare(record).unlisted)
      peers.tell(node, { kind: "write", text: formatRecord(next) });
  }

  #enrol(record: ClusterRecord, rank: number, now: number): boolean {
    const { gone, unlisted } = this.enrolment.compare(record);
    const { heldAs: owner = record.owner } = this.#context.formation;
    const isOurTask =
      rank < CLERKS ? unlisted.length + gone.length > 0 : unlisted.some(({ upNumber }) => upNumber === 0);
    const isBehind = isOurTask || owner !== record.owner;
    this.#behindSince = isBehind ? Math.min(this.#behindSince, now) : Infinity;
    const turnAt = this.#behindSince + rank * CLERK_MS;
    if (now < turnAt) return isBehind;
    if (rank === 0 && now >= turnAt + CLERKS * CLERK_MS) this.#delegate(record, now);
    if (rank > 0 && this.#client.readAt < Math.max(turnAt, now - this.#context.times.confirmedMs))
      this.#client.follow(CLERK_MS / 2);
    else this.#write(owner === record.owner ? this.enrolment.next(record, now) : revised(record, { owner }));
    return true;
  }

  /** Takes the record as the successor of the listed nodes, or as the holder of the lease of the formation. */
  #found(record: ClusterRecord | undefined, now: number): boolean {
    const { clock, core, formation } = this.#context;
    if (core.obstacle !== undefined) {
      if (this.lockout.hasToEnd)
        this.#context.onExpelled(
          "the cluster that has refused this process has gone, and only a new process may form the next one",
        );
      else if (record !== undefined) this.succession.knock(record, now);
      return true;
    }
    const mayFound = core.table.lastUpNumber === 0 ? core.mayForm : this.holder.claim(core.isLeader, now);
    // Under the name in the record, the lease excludes no member. A running cluster would take it back within its time.
    const isShared = record?.arbiter === "record" && formation.heldAs === record.owner;
    this.#sharedSince = isShared ? Math.min(this.#sharedSince, now) : Infinity;
    const isAlone = !isShared || now >= this.#sharedSince + formation.lease.ttlMs;
    const owner = mayFound && isAlone ? formation.heldAs : undefined;
    if (owner === undefined) this.#write(record && this.succession.next(record, now));
    else if (record === undefined || this.succession.hasTriedAll(record, now)) {
      const former = this.succession.tried(now);
      this.#write(founded(record, owner, [this.#context.own], wallTime(clock)), () =>
        core.downAll(former.filter((id) => !this.#side.has(id))),
      );
    }
    return true;
  }

  /** Lets the record decide again when all members keep it, and no side that has lost by a lease can still ask for one. */
  #rebuild(record: ClusterRecord | undefined, now: number): boolean {
    const { clock, core, formation, holdMs } = this.#context;
    const owner = formation.heldAs;
    const members = [...core.table.members()];
    if (owner === undefined || core.missing.size > 0) return false;
    if (members.some((member) => member.status !== "up" || this.enrolment.needsLeases(member))) return false;
    if (core.downing.downings(now).some(({ agoMs }) => agoMs < holdMs)) return true;
    const entries = this.enrolment.entriesOf(members, now);
    if (entries.length === members.length) this.#write(founded(record, owner, entries, wallTime(clock)));
    return true;
  }

  /** Afterwards tells the members that have to know, because they may not reach the registry themselves. */
  #write(next: ClusterRecord | undefined, onWritten?: () => void): void {
    const { core, logger, self } = this.#context;
    const before = this.#client.record;
    if (next === undefined) return;
    this.#client.write(next, () => {
      logWrite(logger, before, next);
      onWritten?.();
      if (next.members === before?.members) return;
      const isNew = next.arbiter !== before?.arbiter || next.id !== before.id;
      if (isNew) logger.info({ arbiter: next.arbiter }, "wrote a new cluster record");
      const message = { kind: "record", text: formatRecord(next) } as const;
      for (const { node } of this.#side.present) {
        const { id } = node;
        const isConcerned = isNew || id === core.leader?.node.id || (isListed(next, id) && !isListed(before, id));
        if (isConcerned && id !== self.id) this.#context.peers.tell(node, message);
      }
    });
  }
}
