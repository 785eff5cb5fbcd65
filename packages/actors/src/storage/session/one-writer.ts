/**
 * The inequality that lets only one node at a time act on the records of a shard:
 *
 *     trustedUntil(holder)  <  revocableAt(successor)
 *     vouchedUntil(holder)  <  promiseEndsAt(successor)
 *
 * The left side is when the holder of the shard's lock stops beginning calls and releasing outputs. The right side is
 * when another node may take the lock, and load the records. Each node measures on its own clock, so only durations
 * matter. `tenure.ts` defines *tenure* and *term*.
 *
 * The race: a holder is paused or cut off, and a successor loads one of its records and changes it. The record's
 * version fences the writes of the holder. But a read makes no request, so the holder would respond with the old state.
 *
 *     holder     sends a renewal                  stops acting
 *                |----------- trustMs ------------|
 *     store           | applies the renewal
 *     successor            |--------- DRIFT * trustMs ---------|
 *                          first sees the renewal              revokes, locks, loads
 *
 * 1. The holder trusts a confirmed renewal for `trustMs`, from when the renewal was sent. The response may arrive after
 *    a pause of any length. See `Tenure`.
 * 2. The holder checks the trust around each load (`StoreSession.open`), before a call begins (`StoredInstance`), and
 *    again before an output leaves (`OutputGate`). Each check reads the clock (`Term.isTrusted`).
 * 3. The successor revokes a tenure only after it has seen the record unchanged for its whole time. The renewal was
 *    sent before the successor saw it, so the trust has ended by then. See `OtherTenures`.
 * 4. The revocation removes the record unless it was renewed meanwhile, and so fences the next renewal. The holder then
 *    ends its term (`Tenure`), and drops its instances (`TypeLocks.lost`).
 * 5. The successor locks a shard only if the lock names no holder, or a holder whose term is over. See `ShardLocks`.
 *
 * The wait of step 3 is not needed if the holder has stopped acting first. The holder gives a lock back only when no
 * actor uses it (`ShardLock`). It ends its term before it removes its record, or reports the end (`Tenure.resign`).
 *
 * A planned move takes two shortcuts. Both depend on the version of the lock, which each fencing load changes.
 *
 * - The successor loads the lock, and then asks the holder whether it has stopped using the lock (`LockHandover`). To
 *   use it again, the holder has to load it. That load fences the commit of the successor, or finds it.
 * - The successor loads records while it writes the lock, and uses them only if that commit succeeds (`EarlyLoads`).
 *
 * The race in an outage: the holder goes on reading without renewals, and the store returns for a successor first.
 *
 * 1. A member that does not reach the store either can take no shard. In its response to the holder, it promises to
 *    wait for `TRUST_MS.least` before it takes one. See `Witnesses`.
 * 2. The promises of all members extend the trust as a renewal does, from when the earliest of their questions was
 *    sent. They extend nothing while a node that is no member may be running, or may have taken a shard.
 * 3. The successor keeps its promise even if the tenure is revoked, because a holder that cannot reach the store does
 *    not know that its record is gone. See `OtherTenures`.
 */

/** The time between two renewals of a node's tenure, which keeps its shard locks valid. In milliseconds. */
export const RENEW_MS = 600;
/**
 * The least and the most time for which one renewal of the tenure lets a node act on its records, in milliseconds. The
 * time adapts to the store's latency.
 */
export const TRUST_MS = Object.freeze({ least: 850, most: 15_000 });

/**
 * Before a node takes the locks of another node, it waits this many times as long as that node's tenure is valid,
 * because the clocks of the two nodes may each be off by 1 %, or a little more.
 */
export const DRIFT = 1.04;

/**
 * The least wait before a node revokes the tenure of a member, or of another node that was seen to renew it, in
 * milliseconds. Such a node is more likely to be busy than dead. There is no wait if the member reports that it has
 * given the tenure up.
 */
export const BUSY_MS = 5_000;

/** What a node knows of the tenure of another node, to compute when it may revoke that tenure and take the locks. */
export interface ViewOfSuccessor {
  readonly record: { readonly trustMs: number };
  /**
   * When this node first saw the latest renewal of the tenure, on its own clock. The wait for the expiry counts from
   * then.
   */
  readonly since: number;
  /**
   * Whether the tenure's node was no member of this cluster when this node needed one of its shards. Such a node is
   * probably dead, so this node waits only for the expiry of the tenure, and not for `BUSY_MS`.
   */
  readonly isForeign: boolean;
  /**
   * Whether the tenure was renewed between two reads while its node was no member, which shows that the node runs in
   * another cluster.
   */
  readonly isRival: boolean;
}

/**
 * Until when a node may act on the records of its locked shards, after the store has confirmed a renewal of its tenure.
 */
export function trustedUntil(sentAt: number, trustMs: number): number {
  return sentAt + trustMs;
}

/** From when a node may revoke another node's tenure and take its locks, if the tenure is not renewed until then. */
export function revocableAt({ isForeign, isRival, record, since }: ViewOfSuccessor): number {
  return since + Math.max(DRIFT * record.trustMs, isRival || !isForeign ? BUSY_MS : 0);
}

/**
 * Until when a node may go on serving reads in an outage of the store, if all members have told it since `askedAt` that
 * they take none of its shards.
 */
export function vouchedUntil(askedAt: number): number {
  return askedAt + TRUST_MS.least;
}

/**
 * From when a node may take the shards of a member again, after it has told the member at `promisedAt` that it takes
 * none. In an outage of the store, the member relies on that to serve reads from memory, which would otherwise be
 * stale.
 */
export function promiseEndsAt(promisedAt: number): number {
  return promisedAt + DRIFT * TRUST_MS.least;
}
