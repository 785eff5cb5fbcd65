import type { LockOwner } from "./slot-lock.js";

/** After so many slots of a type had to be locked for their first actors, the node locks all others that it runs. */
const MISSES = 4;
/** The number of slots that one attempt locks ahead. */
const AT_ONCE = { least: 32, most: 512 };
/** An attempt is quick within this time, in milliseconds; or if its size has hardly made it slower than the last one. */
const QUICK = { ms: 300, factor: 1.5 };
/** No slot is locked ahead for so long after a request has failed, in milliseconds. */
const REST_MS = 10_000;

/**
 * Chooses the slots to lock before an actor needs them. A lock takes two requests, which would double the time of a key's
 * first call, and many locks take the same two. Calls wait for these requests too, so they grow only while they are quick.
 */
export class LocksAhead {
  readonly #misses = new Map<string, number>();
  /** The types that lock ahead now, with the slots that they have tried. */
  readonly #tried = new Map<LockOwner, Set<number>>();
  #atOnce = AT_ONCE.least;
  #lastMs = Infinity;
  #restUntil = -Infinity;

  get isDue(): boolean {
    return this.#tried.size > 0;
  }

  /** Whether the locks of a type stay although no actor uses them. */
  keeps(type: string): boolean {
    return (this.#misses.get(type) ?? 0) >= MISSES;
  }

  /** An actor has to wait for a lock. */
  missed(owner: LockOwner, now: number): void {
    const misses = (this.#misses.get(owner.name) ?? 0) + 1;
    if (now < this.#restUntil || owner.openSlots === undefined) return;
    this.#misses.set(owner.name, misses);
    if (misses % MISSES === 0 && !this.#tried.has(owner)) this.#tried.set(owner, new Set());
  }

  /** Adds slots to the next attempt. @param acquire returns false if a slot needs no request */
  fill(acquire: (owner: LockOwner, slot: number) => boolean): void {
    let room = this.#atOnce;
    for (const [owner, tried] of this.#tried) {
      for (const slot of owner.openSlots?.() ?? []) {
        if (room === 0) return;
        if (!tried.has(slot) && acquire(owner, slot)) room--;
        tried.add(slot);
      }
      this.#tried.delete(owner);
    }
  }

  attemptEnded(ms: number): void {
    const isQuick = ms < QUICK.ms || ms < QUICK.factor * this.#lastMs;
    const atOnce = this.isDue ? this.#atOnce * (isQuick ? 4 : 1 / 4) : 0;
    this.#atOnce = Math.min(Math.max(atOnce, AT_ONCE.least), AT_ONCE.most);
    this.#lastMs = ms;
  }

  failed(now: number): void {
    this.#tried.clear();
    this.#restUntil = now + REST_MS;
  }

  reset(): void {
    this.#misses.clear();
    this.#tried.clear();
  }
}
