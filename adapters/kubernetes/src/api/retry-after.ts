import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";

/** Same limit as in client-go (`maxRetries` in `rest/request.go`). */
const MOST_RETRIES = 10;
/** Longest delay that a server can ask for, in milliseconds. */
const LONGEST_MS = 300_000;

interface Answered {
  readonly status: number;
  /** The header `Retry-After`. */
  readonly retryAfter: string | undefined;
  /** Reads the rest of the body, so that the connection can be reused. */
  drain(): Promise<unknown>;
}

/**
 * Follows `Retry-After` in seconds, with status 429 or 5xx, as client-go does (`checkWait` in `rest/with_retry.go`).
 * All sessions of a discovery share it, so that a new session does not ignore the delay.
 */
export class RetryAfter {
  readonly #clock: Clock;
  #at = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Remaining delay in milliseconds. */
  get inMs(): number {
    return Math.max(0, this.#at - this.#clock.now());
  }

  /**
   * Sends a request, and repeats it after each requested delay.
   *
   * @param maxDelayMs limit of all delays together; an answer that asks for more is returned
   * @returns undefined if the current delay already exceeds the limit
   */
  async ask<A extends Answered>(
    request: () => Promise<A>,
    maxDelayMs: number,
    signal: AbortSignal,
  ): Promise<A | undefined> {
    const giveUpAt = this.#clock.now() + maxDelayMs;
    const isTooFar = () => this.#clock.now() + this.inMs > giveUpAt;
    if (isTooFar()) return undefined;
    for (let retries = 0; ; retries++) {
      if (this.inMs > 0) await sleep(this.#clock, this.inMs, signal);
      signal.throwIfAborted();
      const answer = await request();
      const isBusy = (answer.status === 429 || answer.status >= 500) && /^\d+$/.test(answer.retryAfter ?? "");
      if (!isBusy) return answer;
      this.#at = this.#clock.now() + Math.min(LONGEST_MS, Number(answer.retryAfter) * 1000);
      if (isTooFar() || retries === MOST_RETRIES) return answer;
      await answer.drain();
    }
  }
}
