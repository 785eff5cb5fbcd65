import type { Candidate } from "./rotation.js";

/**
 * A call counts for the rest of its interval, and for the next one. An interval lasts for `shortestMs`, and then until
 * the part `ended` of its calls has ended, so that the calls of a slow service count too. In milliseconds.
 */
const INTERVAL = { shortestMs: 1_000, longestMs: 10_000, ended: 0.4 };

/** The calls that have begun in one interval. */
class Interval {
  readonly open = new Map<Candidate, number>();
  begun = 0;
  ended = 0;
}

/** Counts calls as load only while they are young, because a balancer cannot tell a long call from an idle stream. */
export class RecentCalls {
  #since = 0;
  #lastAt = 0;
  #current = new Interval();
  #previous = new Interval();

  /** @returns the function that ends the call */
  begin(candidate: Candidate): () => void {
    const interval = this.#current;
    const count = (change: number) => {
      interval.open.set(candidate, (interval.open.get(candidate) ?? 0) + change);
      candidate.addLoad(change);
    };
    interval.begun++;
    count(1);
    return () => {
      interval.ended++;
      if (interval.open.has(candidate)) count(-1);
    };
  }

  expire(now: number): void {
    const { begun, ended } = this.#current;
    const ms = ended >= INTERVAL.ended * begun ? INTERVAL.shortestMs : INTERVAL.longestMs;
    const [idleMs, isOver] = [now - this.#lastAt, now - this.#since >= ms];
    this.#lastAt = now;
    if (!isOver) return;
    this.#since = now;
    this.#beginInterval();
    // A whole interval has passed without a call.
    if (idleMs >= 2 * ms) this.#beginInterval();
  }

  #beginInterval(): void {
    for (const [candidate, calls] of this.#previous.open) candidate.addLoad(-calls);
    this.#previous.open.clear();
    this.#previous = this.#current;
    this.#current = new Interval();
  }
}
