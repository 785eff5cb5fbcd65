import { sleep, systemClock } from "@rollcall/core";
import { backoffMs, describeThrown, isInterruption } from "@rollcall/core/internal";

export interface RetryOptions {
  /** How long one request is repeated, in milliseconds. */
  readonly waitMs: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** Lets a command outlast an election or a restart of its database. A store that has never responded fails at once. */
export class Retries {
  readonly #options: RetryOptions;
  #hasWorked = false;

  constructor(options: RetryOptions) {
    this.#options = options;
  }

  /** Tells that the store has responded, although the request that {@link run} waits for has not ended. */
  noteResponse(): void {
    this.#hasWorked = true;
  }

  /** @param request gets the number of its earlier attempts */
  async run<Result>(request: (failures: number) => Result | Promise<Result>): Promise<Result> {
    const { say, signal, waitMs } = this.#options;
    for (let failures = 0, until = Infinity; ; failures++) {
      try {
        const result = await request(failures);
        this.#hasWorked = true;
        return result;
      } catch (error) {
        until = Math.min(until, systemClock.now() + waitMs);
        if (!this.#hasWorked || !isInterruption(error) || systemClock.now() >= until) throw error;
        if (failures === 0) say(`Waiting up to ${waitMs / 1_000} s for the store: ${describeThrown(error)}`);
        await sleep(systemClock, backoffMs(failures, 50, 2_000), signal);
      }
    }
  }
}
