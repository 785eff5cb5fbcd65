import { counts } from "../../sides/missing-members.js";
import { type ClusterRecord, isAccused, type OwnEntry } from "../cluster-record.js";
import { claimedUntil } from "../one-instance.js";
import { suspends } from "../promise.js";
import type { RecordView } from "../record-io.js";
import type { RecordTimes } from "../record-times.js";

export interface ClaimContext {
  readonly own: OwnEntry;
  readonly view: RecordView;
  readonly times: RecordTimes;
}

/**
 * Keeps the promise of a node that suspends itself without the registry. Such a node cannot tell an outage of the registry
 * from being cut off, and its platform may have replaced it. `one-instance.ts` says why the successor waits long enough.
 */
export class Claim {
  /** From when the node is suspended, as of the last {@link review}. */
  until = Infinity;
  /** Whether the node is suspended until it has read the record and holds the lease of the formation. */
  hasLapsed = false;
  readonly #context: ClaimContext;
  #renewedAt = -Infinity;

  constructor(context: ClaimContext) {
    this.#context = context;
  }

  /**
   * Whether this node suspends itself without the registry. A member on another machine frees it only once the record lists
   * that member: it may be the very process that has replaced this node.
   */
  binds(record: ClusterRecord | undefined): boolean {
    const { own, view } = this.#context;
    const isListedAlone = record?.members.every(({ host }) => host === own.host) !== false;
    const isOneMachine = [...view.table.members()].every((member) => !counts(member) || member.node.host === own.host);
    return suspends(own.promise.withoutRegistry, isListedAlone || isOneMachine);
  }

  isValid(now: number): boolean {
    return now < claimedUntil(this.#context.times, this.#renewedAt);
  }

  /** A new node has a claim before it is listed, because a successor can only accuse it after that. */
  note(record: ClusterRecord | undefined, foundAt: number): void {
    if (!isAccused(record, this.#context.own.id)) this.#renewedAt = Math.max(this.#renewedAt, foundAt);
  }

  /** Computes {@link until}. @param applies whether this node is up, and the record decides */
  review(record: ClusterRecord | undefined, applies: boolean, now: number): void {
    const { times, view } = this.#context;
    const binds = applies && this.binds(record);
    // A process that finds the lease free hardly waits. So the lease must not be free when this node resumes.
    const lacksLease = this.hasLapsed && view.formation.standing.state !== "held";
    this.hasLapsed = binds && (!this.isValid(now) || lacksLease);
    this.until = !binds ? Infinity : this.hasLapsed ? now : claimedUntil(times, this.#renewedAt);
  }
}
