import { sleep, systemClock } from "@rollcall/core";
import { backoffMs, describeThrown, isInterruption } from "@rollcall/core/internal";

export interface RetryOptions {
  /** How long one request is repeated, in milliseconds. */
  readonly waitMs: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** How often one request gets a new wait. There is a limit, because each snapshot may be lost at the same age. */
const MOST_RENEWALS = 3;

/** Lets a command outlast an election or a restart of its database. A store that has never responded fails at once. */
export class Retries {
  readonly #options: RetryOptions;
  #hasWorked = false;
  #responses = 0;

  constructor(options: RetryOptions) {
    this.#options = options;
  }

  /** Tells that the store has responded, although the request that {@link run} waits for has not ended. */
  noteResponse(): void {
    this.#responses++;
    this.#hasWorked = true;
  }

  /** @param request gets the number of its earlier attempts */
  async run<Result>(request: (failures: number) => Result | Promise<Result>): Promise<Result> {
    const { say, signal, waitMs } = this.#options;
    for (let failures = 0, until = Infinity, renewals = 0; ; failures++) {
      const responses = this.#responses;
      try {
        const result = await request(failures);
        this.#hasWorked = true;
        return result;
      } catch (error) {
        // The store was back during this attempt, so this is a new interruption.
        if (systemClock.now() >= until && this.#responses > responses && renewals++ < MOST_RENEWALS) until = Infinity;
        until = Math.min(until, systemClock.now() + waitMs);
        if (!this.#hasWorked || !isInterruption(error) || systemClock.now() >= until) throw error;
        if (failures === 0) say(`Waiting up to ${waitMs / 1_000} s for the store: ${describeThrown(error)}`);
        await sleep(systemClock, backoffMs(failures, 50, 2_000), signal);
      }
    }
  }
}
