/** A rate limiter: a burst of `capacity`, then a steady rate. */
export class TokenBucket {
  readonly #capacity: number;
  readonly #refillMs: number;
  #level: number;
  #asOf: number;

  /** @param refillMs milliseconds until a spent token is back */
  constructor(capacity: number, refillMs: number, now: number) {
    this.#capacity = capacity;
    this.#refillMs = refillMs;
    this.#level = capacity;
    this.#asOf = now;
  }

  /** When the next token is available. */
  nextAt(now: number): number {
    this.#refill(now);
    return this.#level >= 1 ? now : now + (1 - this.#level) * this.#refillMs;
  }

  /**
   * @param cost one token is enough, and the rest is a debt
   * @returns whether there was a token
   */
  spend(now: number, cost = 1): boolean {
    this.#refill(now);
    // Exactly one refill must yield a token in spite of rounding errors.
    if (this.#level < 1 - 1e-6) return false;
    this.#level = Math.max(1, this.#level) - cost;
    return true;
  }

  #refill(now: number): void {
    this.#level = Math.min(this.#capacity, this.#level + (now - this.#asOf) / this.#refillMs);
    this.#asOf = now;
  }
}
