/**
 * The inequality that keeps two instances apart while the record decides:
 *
 *     confirmedUntil(accused) + holdMs + stopMs  <  removableAt(accuser)
 *
 * The left side is when a node that is cut off has stopped its instances. The right side is when the other side may remove
 * that node, and start the instances again. Each node measures on its own clock, so only durations matter. The race:
 *
 * 1. The network splits. Within `noticeMs`, each side misses a member.
 * 2. The accused node goes on for `graceMs` without a confirmation. The accuser waits for `patienceMs`, which is longer
 *    than the time to notice, the grace and the time to stop together.
 * 3. Each read that finds the node listed and not accused confirms the node for `confirmedMs`, from when the read was sent.
 *    Every such read was sent before the accusation was written. So the accuser waits for `confirmedMs` from when it saw
 *    its accusation, and then for the time to stop.
 * 4. An outage of the registry delays the accusation, and step 3 would add its wait to the outage. So a record without any
 *    accusation confirms a node only for `undisputedMs` after the node has missed a member. If the record has had no
 *    accusation for a time, the accuser knows that only such confirmations can be left, and that they have ended.
 *
 * A node that refuses connections counts as ended, and gets only the time to object. See `AccusationClock`.
 */
import type { RecordTimes } from "./record-times.js";

/** What a node knows of one member that it misses, and of its own confirmations. All are times on its own clock. */
export interface ViewOfAccused {
  readonly missingSince: number;
  /** Whether the address of the missing member refuses connections. */
  readonly hasEnded: boolean;
  /** The end of the last confirmation by a record that accused only other nodes. */
  readonly disputedUntil: number;
  /** The end of the last confirmation by a record without any accusation. */
  readonly undisputedUntil: number;
}

/** What a node knows of a member that it accuses. All are times on its own clock. */
export interface ViewOfAccuser {
  readonly missingSince: number;
  /** When the node first saw the accusation in the record. */
  readonly accusedAt: number;
  /** Since when the record had held no accusation before this one. `accusedAt` if the node does not know of such a time. */
  readonly calmSince: number;
}

/** Until when a node that misses a member may run its instances. */
export function confirmedUntil({ graceMs, undisputedMs }: RecordTimes, view: ViewOfAccused): number {
  const { disputedUntil, hasEnded, missingSince, undisputedUntil } = view;
  // A proxy in front of this node may be what refuses. The others then take this node for ended, and do not wait for it.
  const graceUntil = missingSince + (hasEnded ? 0 : graceMs);
  return Math.max(graceUntil, Math.min(undisputedUntil, missingSince + undisputedMs), disputedUntil);
}

/** From when a silent member has certainly stopped its instances. */
export function removableAt(times: RecordTimes, { accusedAt, calmSince, missingSince }: ViewOfAccuser): number {
  const { confirmedMs, noticeMs, patienceMs, stoppedMs, undisputedMs } = times;
  const afterAccusation = accusedAt + confirmedMs;
  const afterCalm = Math.max(calmSince + confirmedMs, missingSince + noticeMs + undisputedMs);
  return Math.max(missingSince + patienceMs, Math.min(afterAccusation, afterCalm) + stoppedMs);
}
