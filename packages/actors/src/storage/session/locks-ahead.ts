import { type LockOwner, UNUSED_MS } from "./shard-lock.js";

/** After so many shards of a type had to be locked for their first actors, the node locks all others that it runs. */
const MISSES = 4;
/** A type that has had to lock this share of its shards will use most of them. That is checked after so many misses. */
const WIDELY_USED = { share: 1 / 8, every: 16 };
/** The number of shards that one attempt locks ahead. */
const AT_ONCE = { least: 32, most: 512 };
/**
 * The time that the store may take to write the locks of one attempt, and all of them, beyond its latency. In
 * milliseconds.
 */
const COST_MS = { attempt: 300, all: 1_000 };
/** No shard is locked ahead for so long after an obstacle, in milliseconds. */
const REST_MS = 10_000;

/**
 * Chooses the shards to lock before an actor needs them. A lock takes two requests, which would delay a key's
 * first call, and many locks take the same two. When shards move, calls wait until their locks are given back. So
 * the node keeps the locks only if the store writes all of them quickly.
 *
 * The more types a store has, the more misses a type needs, and it has to have most of them. Otherwise thirty types
 * with a few keys each would write thirty thousand locks. A type with keys in many of its shards locks ahead in any
 * case.
 */
export class LocksAhead {
  readonly #misses = new Map<string, number>();
  /** The types that lock ahead now, with the shards that they have tried. */
  readonly #tried = new Map<LockOwner, Set<number>>();
  #atOnce = AT_ONCE.least;
  #latencyMs = 0;
  #spentMs = 0;
  #restUntil = -Infinity;
  /** By tenure, the members that were found to hold a shard, and the end of the rest for each. */
  readonly #holders = new Map<string, number>();
  readonly #isMember: (tenure: string) => boolean;

  constructor(isMember: (tenure: string) => boolean) {
    this.#isMember = isMember;
  }

  get isDue(): boolean {
    return this.#tried.size > 0;
  }

  /** Whether the locks of a type stay although no actor uses them. */
  keeps(type: string): boolean {
    return (this.#misses.get(type) ?? 0) >= MISSES;
  }

  /**
   * Counts an actor that has to wait for a lock, and decides whether its type locks ahead.
   *
   * @param types the number of types that use the store
   * @param latencyMs the duration of a small commit
   */
  missed(owner: LockOwner, now: number, types = 1, latencyMs = 0): void {
    const misses = (this.#misses.get(owner.name) ?? 0) + 1;
    if (this.#isResting(now) || owner.openSlots === undefined) return;
    this.#misses.set(owner.name, misses);
    if (misses % MISSES !== 0 || this.#tried.has(owner)) return;
    const hasMost =
      misses >= MISSES * types && 2 * misses > [...this.#misses.values()].reduce((sum, each) => sum + each);
    const isWidelyUsed = misses % WIDELY_USED.every === 0 && misses >= WIDELY_USED.share * owner.openSlots().length;
    if (!hasMost && !isWidelyUsed) return;
    // Begin with more locks on a distant store, where each further attempt takes longer than many rows do.
    const first = Math.min(Math.max(Math.floor(latencyMs / 2), AT_ONCE.least), AT_ONCE.most);
    if (!this.isDue) [this.#atOnce, this.#spentMs] = [first, 0];
    this.#tried.set(owner, new Set());
  }

  /** Adds shards to the next attempt. @param acquire returns false if a shard needs no request */
  fill(acquire: (owner: LockOwner, shard: number) => boolean): void {
    let room = this.#atOnce;
    for (const [owner, tried] of this.#tried) {
      for (const shard of owner.openSlots?.() ?? []) {
        if (room === 0) return;
        if (!tried.has(shard) && acquire(owner, shard)) room--;
        tried.add(shard);
      }
      this.#tried.delete(owner);
    }
  }

  /** Takes the duration of a commit of locks that actors have waited for as the latency of the store. */
  wroteOnDemand(ms: number): void {
    this.#latencyMs = ms;
  }

  wroteAhead(locks: number, ms: number, now: number): void {
    const costMs = Math.max(ms - this.#latencyMs, 1);
    const atOnce = Math.floor(locks * Math.min(COST_MS.attempt / costMs, 4));
    this.#atOnce = Math.min(Math.max(atOnce, AT_ONCE.least), AT_ONCE.most);
    this.#spentMs += costMs;
    if (this.#spentMs < COST_MS.all) return;
    this.reset();
    // Pause until the unused locks have been given back.
    this.#restUntil = now + 2 * UNUSED_MS;
  }

  /**
   * Pauses locking ahead, because a member still holds a shard. Until the member has left, further fencing loads would
   * fence its attempts to give shards back.
   */
  restFor(tenure: string, now: number): void {
    this.#tried.clear();
    this.#holders.set(tenure, now + REST_MS);
  }

  /** Pauses locking ahead after a failed request. */
  rest(now: number): void {
    this.#tried.clear();
    this.#restUntil = Math.max(this.#restUntil, now + REST_MS);
  }

  reset(): void {
    this.#misses.clear();
    this.#tried.clear();
  }

  #isResting(now: number): boolean {
    for (const [tenure, until] of this.#holders)
      if (until <= now || !this.#isMember(tenure)) this.#holders.delete(tenure);
    return now < this.#restUntil || this.#holders.size > 0;
  }
}
