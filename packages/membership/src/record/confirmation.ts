import { counts } from "../sides/missing-members.js";
import { type ClusterRecord, isAccused, isListed } from "./cluster-record.js";
import { confirmedUntil } from "./one-instance.js";
import type { OwnSide } from "./own-side.js";
import type { RecordTimes } from "./record-times.js";

/**
 * Until when a node that misses members may run its instances. Each read that finds it listed and not accused confirms
 * it for a while. `one-instance.ts` says why the other side waits long enough.
 */
export class Confirmation {
  /**
   * The members that this node has missed while it was suspended. They may have removed it, and can seem to be back all
   * the same: a new node passes probes on between the sides. So each has to vouch for this node, or the record has to.
   * The value says until when the member cannot have removed this node.
   */
  readonly witnesses = new Map<string, number>();
  readonly #side: OwnSide;
  readonly #times: RecordTimes;
  #until = -Infinity;
  /** By a record without any accusation. */
  #undisputedUntil = -Infinity;

  constructor(side: OwnSide, times: RecordTimes) {
    this.#side = side;
    this.#times = times;
  }

  /** @param record undefined if the response has shown that leases decide */
  note(record: ClusterRecord | undefined, sentAt: number, now: number): void {
    const { selfId } = this.#side;
    if (record !== undefined && (!isListed(record, selfId) || isAccused(record, selfId))) return;
    const until = sentAt + this.#times.confirmedMs;
    if (record === undefined || record.accusation !== undefined) this.#until = Math.max(this.#until, until);
    else this.#undisputedUntil = Math.max(this.#undisputedUntil, until);
    if (now < until) this.witnesses.clear();
  }

  isValid(now: number): boolean {
    return now < Math.max(this.#until, this.#undisputedUntil);
  }

  /** From when the node is suspended. */
  doubtsAt(now: number): number {
    const { missing, selfId } = this.#side;
    const { noticeMs, patienceMs } = this.#times;
    // A node that was never up owns nothing.
    if (!this.#side.isUp(selfId)) return Infinity;
    const isMajority = missing.size === 0 || this.#side.lead > 0;
    let doubtsAt = Infinity;
    for (const [member, { isAfterPause, since }] of missing) {
      // A node that stood still may have been removed by members that have ended since.
      const hasEnded = missing.hasEnded(member.node.id) && !isAfterPause;
      if (!counts(member) || (hasEnded && isMajority)) continue;
      const confirmations = { disputedUntil: this.#until, undisputedUntil: this.#undisputedUntil };
      const until = confirmedUntil(this.#times, { missingSince: since, hasEnded, ...confirmations });
      const { id } = member.node;
      if (until <= now && !this.witnesses.has(id))
        this.witnesses.set(id, hasEnded ? Infinity : since + patienceMs - noticeMs);
      doubtsAt = Math.min(doubtsAt, until);
    }
    // Forget a witness only if it went down before it could have removed this node.
    for (const [id, until] of this.witnesses) if (now < until && this.#side.isGone(id)) this.witnesses.delete(id);
    return this.witnesses.size > 0 ? Math.min(doubtsAt, now) : doubtsAt;
  }
}
