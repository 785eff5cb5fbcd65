import type { Candidate } from "./rotation.js";

/** A call counts for the rest of its interval, and for the next one. In milliseconds. */
const INTERVAL_MS = 1_000;

/** Counts calls as load only while they are young, because a balancer cannot tell a long call from an idle stream. */
export class RecentCalls {
  #interval = 0;
  #current = new Map<Candidate, number>();
  #previous = new Map<Candidate, number>();

  /** @returns the function that ends the call */
  begin(candidate: Candidate): () => void {
    const calls = this.#current;
    const count = (change: number) => {
      calls.set(candidate, (calls.get(candidate) ?? 0) + change);
      candidate.addLoad(change);
    };
    count(1);
    return () => {
      if (calls.has(candidate)) count(-1);
    };
  }

  expire(now: number): void {
    const interval = Math.floor(now / INTERVAL_MS);
    for (let left = Math.min(2, interval - this.#interval); left > 0; left--) {
      for (const [candidate, calls] of this.#previous) candidate.addLoad(-calls);
      this.#previous.clear();
      this.#previous = this.#current;
      this.#current = new Map();
    }
    this.#interval = interval;
  }
}
