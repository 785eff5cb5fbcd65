import type { Random } from "@rollcall/core";
import { shuffled } from "@rollcall/core/internal";
import type { MembershipSettings } from "../settings/membership-settings.js";

export interface TrickleOptions extends Pick<MembershipSettings["gossip"], "intervalMs" | "jitter" | "minIntervalMs"> {
  /** Whether rounds wait until changes have stopped. Set it if other messages carry the changes to all peers. */
  readonly waitsForCalm?: boolean;
}

/**
 * Schedules the gossip rounds. After a change the interval is short, then it doubles up to the interval at rest (the
 * Trickle timer; RFC 6206 section 4.2). Two things differ from the RFC: rounds are never suppressed, because nodes do
 * not broadcast, and the time varies by `jitter` instead of by half.
 *
 * While changes continue, pushes deliver them, so each change restarts the shortest interval. That never delays a
 * round beyond the interval at rest.
 */
export class Trickle {
  /** When the next round is due. */
  nextAt: number;
  readonly #options: TrickleOptions;
  readonly #random: Random;
  #intervalMs: number;
  #resetAt = -Infinity;
  /** The latest time for the next round, whatever changes. */
  #lastAt: number;

  constructor(options: TrickleOptions, random: Random, now: number) {
    this.#options = options;
    this.#random = random;
    this.#intervalMs = options.intervalMs;
    this.nextAt = this.#after(now);
    this.#lastAt = this.nextAt;
  }

  /** Whether there was a change or difference recently. */
  get restless(): boolean {
    return this.#intervalMs < this.#options.intervalMs;
  }

  /**
   * Restarts from the shortest interval after a change or difference. With `waitsForCalm`, the interval is also twice
   * the pause between the last two changes: a round would only find the next ones.
   */
  reset(now: number): void {
    const { intervalMs, minIntervalMs, waitsForCalm } = this.#options;
    const pauseMs = now - this.#resetAt;
    this.#resetAt = now;
    const isBusy = waitsForCalm && pauseMs < intervalMs / 4;
    this.#intervalMs = isBusy ? Math.max(minIntervalMs, 2 * pauseMs) : minIntervalMs;
    this.nextAt = Math.min(this.#lastAt, this.#after(now));
  }

  /** Leaves out the fast rounds, because the differences that they would find are about to be pushed. */
  postpone(now: number, delayMs: number): void {
    this.#intervalMs = this.#options.intervalMs / 2;
    this.nextAt = this.#after(now + delayMs);
    this.#lastAt = this.nextAt;
  }

  advance(now: number): void {
    this.#intervalMs = Math.min(this.#options.intervalMs, this.#intervalMs * 2);
    this.nextAt = this.#after(now);
    this.#lastAt = this.#after(now, this.#options.intervalMs);
  }

  /** Leaves out one round at rest, because a ping has already compared the digests. */
  skip(now: number): void {
    this.nextAt = this.#after(now + this.#options.intervalMs);
    this.#lastAt = this.nextAt;
  }

  #after(now: number, intervalMs = this.#intervalMs): number {
    return now + intervalMs * (1 + this.#options.jitter * (2 * this.#random() - 1));
  }
}

/** The pause is reset after a quiet time of this many longest pauses. */
const QUIET_PAUSES = 4;
/** A push that is held leaves after a quiet time of this many longest pauses. */
const HELD_PAUSES = 8;
/** A timer that is later than this shows a busy process or machine, in milliseconds. */
const LATE_MS = 5;
const SHORTEST_PAUSE_MS = 1;

/**
 * Limits how often changes are pushed. The first push of a burst leaves at once. The pauses after it double up to the
 * longest, so a single change is fast and a burst needs few messages.
 */
export class PushBackoff {
  readonly #longestMs: number;
  #pauseMs = 0;
  #heldAtMost: number | undefined;
  #heldUntil = -Infinity;
  #lastAt = -Infinity;

  constructor(longestMs: number) {
    this.#longestMs = longestMs;
  }

  /** When the next push is allowed. */
  get nextAt(): number {
    return Math.max(this.#lastAt + this.#pauseMs, this.#heldUntil);
  }

  /** Delays the next push until the calls of this method pause, or for `longestMs` after the first one. */
  hold(now: number, longestMs: number): void {
    this.#heldAtMost ??= now + longestMs;
    this.#heldUntil = Math.min(now + HELD_PAUSES * this.#longestMs, this.#heldAtMost);
  }

  /** A process that wakes up late has not read its sockets, so the quiet time of a held push begins again. */
  isDue(now: number): boolean {
    if (this.#heldAtMost !== undefined && now - this.#heldUntil > LATE_MS) this.hold(now, 0);
    return now >= this.nextAt;
  }

  release(): void {
    this.#heldAtMost = undefined;
    this.#heldUntil = -Infinity;
  }

  advance(now: number): void {
    this.release();
    const quiet = now - this.#lastAt >= QUIET_PAUSES * this.#longestMs;
    this.#pauseMs = Math.min(this.#longestMs, quiet ? SHORTEST_PAUSE_MS : this.#pauseMs * 2);
    this.#lastAt = now;
  }
}

/** The number of hashes that the summaries of one interval may contain: 8 kB. */
const HASHES = 512;

/**
 * Limits the repairs that a node starts. When many nodes form a cluster at once, all digests differ, and a summary
 * for each would dominate the traffic. Skipped peers are repaired in later rounds. Small memberships always fit.
 */
export class RepairBudget {
  readonly #intervalMs: number;
  #until = -Infinity;
  #spent = 0;

  /** @param intervalMs how long a budget lasts */
  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** Requests the budget for one summary. The first of an interval is always granted. @returns whether it is granted */
  spend(hashes: number, now: number): boolean {
    if (now >= this.#until) {
      this.#until = now + this.#intervalMs;
      this.#spent = 0;
    }
    if (this.#spent > 0 && this.#spent + hashes > HASHES) return false;
    this.#spent += hashes;
    return true;
  }
}

/**
 * Returns every peer once, in random order, before any peer repeats. That bounds the time until a given peer has its
 * turn (as SWIM selects probe targets; Das et al., "SWIM", DSN 2002, section 4.3).
 */
export class PeerCycle<T> {
  readonly #random: Random;
  #round: T[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  /** @param current called only when a new round starts. @param stillGood whether a peer of the round is still valid */
  next(current: () => Iterable<T>, stillGood: (peer: T) => boolean): T | undefined {
    for (let rounds = 0; rounds < 2; rounds++) {
      for (let peer = this.#round.pop(); peer !== undefined; peer = this.#round.pop()) {
        if (stillGood(peer)) return peer;
      }
      this.#round = shuffled(current(), this.#random);
    }
    return undefined;
  }
}
