import type { Member } from "../../members/member.js";
import { counts } from "../../sides/missing-members.js";
import { type ClusterRecord, isAccused, type OwnEntry } from "../cluster-record.js";
import { selfFencesAt } from "../one-instance.js";
import type { OwnSide } from "../own-side.js";
import { shareMachine, suspends } from "../promise.js";
import type { RecordView } from "../record-io.js";

export interface SelfFencingContext {
  readonly own: OwnEntry;
  readonly side: OwnSide;
  readonly view: RecordView;
}

/**
 * Suspends this node's instances when it has not read the record for a while, if the node is set to do so (see
 * `settings.withoutRegistry`). Such a node cannot tell an outage of the registry from being cut off, and its platform
 * may have replaced it. `one-instance.ts` says why the successor waits long enough.
 */
export class SelfFencing {
  /**
   * From when this node is suspended unless it reads the record again, as of the last {@link review}. Infinite if the
   * node does not suspend itself.
   */
  until = Infinity;
  /**
   * Whether this node has suspended itself, because it has not read the record for too long (a record that accuses it
   * does not count), or it {@link lacksLease}.
   */
  hasLapsed = false;
  /**
   * Whether this node is the only node of its cluster, and is suspended until it holds the lease of the formation.
   * While that lease is free, a new process may take this node's place.
   */
  lacksLease = false;
  readonly #context: SelfFencingContext;
  #renewedAt = -Infinity;

  constructor(context: SelfFencingContext) {
    this.#context = context;
  }

  /**
   * Whether this node has to suspend itself without the registry. With the setting `auto`, it has to while all members
   * run on its machine. A member on another machine ends that only once the record lists the member, because it may be
   * the very process that has replaced this node.
   */
  binds(record: ClusterRecord | undefined): boolean {
    const { own, side, view } = this.#context;
    const isListedAlone = record?.members.every((entry) => shareMachine(own, entry)) !== false;
    const entryOf = ({ node }: Member) => record?.members.find(({ id }) => id === node.id) ?? node;
    // The record as this node has last seen it may be outdated: another process of this machine may have removed the
    // last member on another machine since. So check the membership, too. There, a joining process on another machine
    // counts while it responds, because it may have restarted, and cannot be admitted without the registry.
    const isElsewhere = (member: Member) =>
      !shareMachine(own, entryOf(member)) && (counts(member) || side.has(member.node.id));
    const isOneMachine = ![...view.table.members()].some(isElsewhere);
    return suspends(own.promise.withoutRegistry, isListedAlone || isOneMachine);
  }

  isValid(now: number): boolean {
    return now < selfFencesAt(this.#renewedAt);
  }

  /**
   * Renews this node's permission to run its instances after a read of the record, unless the record accuses it of
   * being missing. A new node has that permission before it is listed, because a process that wants to replace the
   * cluster can accuse only listed nodes.
   */
  note(record: ClusterRecord | undefined, foundAt: number): void {
    if (!isAccused(record, this.#context.own.id)) this.#renewedAt = Math.max(this.#renewedAt, foundAt);
  }

  /**
   * Computes whether this node is suspended for lack of the registry, and from when ({@link until}).
   *
   * @param applies whether this node is up, and the record decides
   */
  review(record: ClusterRecord | undefined, applies: boolean, now: number): void {
    const { own, view } = this.#context;
    const binds = applies && this.binds(record);
    const isAlone = () =>
      record?.members.length === 1 ||
      [...view.table.members()].every((member) => !counts(member) || member.node.id === own.id);
    this.lacksLease = binds && view.formation.standing.state !== "held" && isAlone();
    this.hasLapsed = binds && (!this.isValid(now) || this.lacksLease);
    this.until = !binds ? Infinity : this.hasLapsed ? now : selfFencesAt(this.#renewedAt);
  }
}
