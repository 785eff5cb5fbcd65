import { counts } from "../../sides/missing-members.js";
import { type ClusterRecord, isAccused, isListed } from "../cluster-record.js";
import { confirmedUntil } from "../one-instance.js";
import type { OwnSide } from "../own-side.js";
import type { Emit } from "../record-io.js";
import { RETRY_MS, type RecordTimes } from "../record-times.js";

export interface ConfirmationContext {
  readonly side: OwnSide;
  readonly times: RecordTimes;
  readonly emit: Emit;
}

/**
 * Computes until when a node that misses members may run its instances. Each read of the record that finds the node
 * listed and not accused *confirms* it: the node may go on for a while. `one-instance.ts` says why the other side waits
 * long enough.
 */
export class Confirmation {
  /**
   * From when this node has to suspend its instances, as of the last {@link review}. Infinite if it may go on without a
   * limit, as when no member is missing.
   */
  until = Infinity;
  readonly #context: ConfirmationContext;
  /**
   * The members that this node has missed while it was suspended, and that keep it suspended. They may have removed
   * this node, and can seem to be back all the same, because a new node passes probes on between the sides. So each of
   * them has to vouch that this node is still a member, or the record has to confirm that. The value says until when
   * the member cannot have removed this node.
   */
  readonly #witnesses = new Map<string, number>();
  #askedAt = -Infinity;
  #turn = 0;
  #disputedUntil = -Infinity;
  #undisputedUntil = -Infinity;

  constructor(context: ConfirmationContext) {
    this.#context = context;
  }

  /**
   * Whether this node has to keep its instances suspended, because members that it has missed (witnesses) may have
   * removed it. That ends when they say that they have not, or a read of the record shows it.
   */
  get needsWitnesses(): boolean {
    return this.#witnesses.size > 0;
  }

  isValid(now: number): boolean {
    return now < Math.max(this.#disputedUntil, this.#undisputedUntil);
  }

  /**
   * Extends the time for which this node may run its instances while it misses members, after a read of the record. A
   * record that decides has to list this node, and must not accuse it of being missing.
   *
   * @param decides false if leases, and not the record, decide a partition
   * @param foundAt when the request for the record was sent. Undefined if a member has sent it, which confirms nothing
   */
  note(record: ClusterRecord | undefined, decides: boolean, foundAt: number | undefined, now: number): void {
    const { side, times } = this.#context;
    const lists = isListed(record, side.selfId);
    if (lists) for (const id of record?.tombstones ?? []) this.#witnesses.delete(id);
    const deciding = decides ? record : undefined;
    if (foundAt === undefined || (deciding !== undefined && (!lists || isAccused(record, side.selfId)))) return;
    const until = foundAt + times.confirmedMs;
    const isUndisputed = deciding !== undefined && deciding.accusation === undefined;
    if (isUndisputed) this.#undisputedUntil = Math.max(this.#undisputedUntil, until);
    else this.#disputedUntil = Math.max(this.#disputedUntil, until);
    if (now < until) this.#witnesses.clear();
  }

  /**
   * Notes that a member has said that it has not removed this node (it has vouched), so that this node no longer stays
   * suspended because of that member. The statement gets outdated, because the member may still remove this node later.
   * So it counts only if it arrives within `graceMs` of the question.
   */
  vouched(nodeId: string, askedAt: number, now: number): void {
    if (now - askedAt < this.#context.times.graceMs) this.#witnesses.delete(nodeId);
  }

  /**
   * Asks the members that may have removed this node (its witnesses) whether it is still a member, so that it can
   * resume its instances. A witness that is gone cannot respond, so the other members are asked in turn for a record
   * that has removed that witness.
   */
  askWitnesses(record: ClusterRecord | undefined, now: number): void {
    const { emit, side } = this.#context;
    if (!this.needsWitnesses || now < this.#askedAt + RETRY_MS) return;
    this.#askedAt = now;
    const others = side.present.flatMap(({ node }) => (node.id === side.selfId ? [] : node));
    for (const to of others) {
      if (this.#witnesses.has(to.id)) emit({ kind: "send", to, message: { kind: "doubt", since: now } });
    }
    const to = others[this.#turn++ % others.length];
    if (to !== undefined && [...this.#witnesses.keys()].some((id) => side.isGone(id))) {
      emit({ kind: "send", to, message: { kind: "behind", revision: record?.revision ?? 0 } });
    }
  }

  /** Computes {@link until}, the time from which this node is suspended, from the members that are missing now. */
  review(record: ClusterRecord | undefined, decides: boolean, now: number): void {
    const { side } = this.#context;
    // While leases decide instead of the record, do not stay suspended until members say that they have not removed
    // this node. Nodes without the record never say so.
    if (!decides) this.#witnesses.clear();
    // Do not suspend a node that was never up, because it owns nothing.
    this.until = side.isUp(side.selfId) ? this.#besideMissing(record, now) : Infinity;
  }

  #besideMissing(record: ClusterRecord | undefined, now: number): number {
    const { side, times } = this.#context;
    const { missing } = side;
    const isMajority = missing.size === 0 || side.lead > 0;
    const outlastsElection = missing.size > 0 && this.#outlastsElection(record);
    const confirmations = { disputedUntil: this.#disputedUntil, undisputedUntil: this.#undisputedUntil };
    let earliest = Infinity;
    for (const [member, { isAfterPause, since }] of missing) {
      const { id } = member.node;
      // After a pause of this process, do not rely on a member having ended. The member may have removed this node
      // during the pause, and ended afterwards.
      const hasEnded = missing.hasEnded(id) && !isAfterPause;
      if (!counts(member) || (hasEnded && isMajority)) continue;
      const until = confirmedUntil(times, {
        missingSince: since,
        hasEnded,
        isMajority: outlastsElection && !isAfterPause,
        ...confirmations,
      });
      // Once this node is suspended, it stays so until it knows that the missing member has not removed it, even if
      // that member seems to have ended. A member that has ended removes no node, but a new process on its machine can.
      if (until <= now && !this.#witnesses.has(id)) this.#witnesses.set(id, since + times.patienceMs - times.noticeMs);
      earliest = Math.min(earliest, until);
    }
    // A member that is down cannot say whether it has removed this node. If it is down before it could have done so,
    // this node need not stay suspended for it. Otherwise only the record can tell.
    for (const [id, until] of this.#witnesses) if (now < until && side.isGone(id)) this.#witnesses.delete(id);
    return this.needsWitnesses ? Math.min(earliest, now) : earliest;
  }

  /**
   * Whether this node may run its instances for `electionMs` longer without the registry, because its side is a
   * majority, and every node that could remove it waits that much longer. A missing member counts even if it is
   * joining, because the other side may have admitted it. A member that the record does not list may not use the
   * record, and would not wait.
   */
  #outlastsElection(record: ClusterRecord | undefined): boolean {
    const { side } = this.#context;
    const listed = new Set(record?.members.map(({ id }) => id));
    const mayAccuse = [...side.missing].map(([{ node }]) => node.id);
    return side.weight.size > mayAccuse.length && [side.selfId, ...mayAccuse].every((id) => listed.has(id));
  }
}
