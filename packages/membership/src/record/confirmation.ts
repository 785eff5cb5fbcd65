import { counts } from "../sides/missing-members.js";
import { type ClusterRecord, isAccused, isListed } from "./cluster-record.js";
import type { OwnSide } from "./own-side.js";
import type { RecordTimes } from "./record-times.js";

/**
 * Until when a node that misses members may run its instances. Each read that finds it listed and not accused confirms
 * it for a while. `AccusationClock` is the counterpart on the other side, and waits for these times.
 */
export class Confirmation {
  readonly #side: OwnSide;
  readonly #times: RecordTimes;
  #until = -Infinity;
  /** By a record without any accusation. */
  #undisputedUntil = -Infinity;
  #doubtsAt = Infinity;

  constructor(side: OwnSide, times: RecordTimes) {
    this.#side = side;
    this.#times = times;
  }

  /** @param record undefined if the response has shown that leases decide */
  note(record: ClusterRecord | undefined, sentAt: number): void {
    const { selfId } = this.#side;
    if (record !== undefined && (!isListed(record, selfId) || isAccused(record, selfId))) return;
    const until = sentAt + this.#times.confirmedMs;
    if (record === undefined || record.accusation !== undefined) this.#until = Math.max(this.#until, until);
    else this.#undisputedUntil = Math.max(this.#undisputedUntil, until);
  }

  isValid(now: number): boolean {
    return now < Math.max(this.#until, this.#undisputedUntil);
  }

  /**
   * From when the node is suspended.
   *
   * @param standsAccused an accused node may be removed at any moment, even if the members have just returned
   */
  doubtsAt(standsAccused: boolean): number {
    this.#doubtsAt = Math.min(this.#byMissingMembers(), standsAccused ? this.#doubtsAt : Infinity);
    return this.#doubtsAt;
  }

  #byMissingMembers(): number {
    const { missing } = this.#side;
    const { graceMs, undisputedMs } = this.#times;
    if (missing.size === 0) return Infinity;
    const isMajority = this.#side.lead > 0;
    let doubtsAt = Infinity;
    for (const [member, { isAfterPause, since }] of missing) {
      // A node that stood still may have been removed by members that have ended since.
      const hasEnded = missing.hasEnded(member.node.id) && !isAfterPause;
      if (!counts(member) || (hasEnded && isMajority)) continue;
      const undisputedUntil = Math.min(this.#undisputedUntil, since + undisputedMs);
      // If this node is refused by a proxy of its own, the others take it for ended, and do not wait.
      doubtsAt = Math.min(doubtsAt, Math.max(since + (hasEnded ? 0 : graceMs), undisputedUntil, this.#until));
    }
    return doubtsAt;
  }
}
