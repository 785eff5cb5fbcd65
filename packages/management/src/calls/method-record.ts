import type { ActorErrorCode, ObservedMethod } from "@rollcall/cluster/actors";
import { isExpectedError } from "./expected-error.js";

/** Upper bounds of the histogram's buckets, in milliseconds. The last bucket has none. */
export const BUCKETS_MS: readonly number[] = [1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000];

/** The calls of one method within some time. */
export interface CallTotals {
  readonly calls: number;
  readonly errors: number;
  readonly expectedErrors: number;
  readonly totalMs: number;
  readonly maxMs: number;
}

export interface RecordClock {
  readonly now: () => number;
  /** Called with the time at which a call ended, before the call is counted. */
  readonly passed: (now: number) => void;
}

/** The calls of one method since the start. Counting one takes a few dozen nanoseconds. */
export class MethodRecord implements ObservedMethod {
  readonly actorClass: string;
  readonly method: string;
  calls = 0;
  errors = 0;
  /** Errors of the domain. They are not part of `errors` and `failures`. */
  expectedErrors = 0;
  totalMs = 0;
  /** The calls in each bucket alone, without those in lower ones. */
  readonly buckets = new Float64Array(BUCKETS_MS.length + 1);
  /** Failed calls by code. */
  readonly failures = new Map<ActorErrorCode, number>();
  readonly #clock: RecordClock;
  /** The longest call of the current minute, and the other values at its beginning. */
  #maxMs = 0;
  #before = { calls: 0, errors: 0, expectedErrors: 0, totalMs: 0 };

  constructor(actorClass: string, method: string, clock: RecordClock) {
    this.actorClass = actorClass;
    this.method = method;
    this.#clock = clock;
  }

  ended(startedAt: number, code: ActorErrorCode | undefined, thrown?: unknown): void {
    const now = this.#clock.now();
    this.#clock.passed(now);
    const ms = now - startedAt;
    this.calls++;
    this.totalMs += ms;
    if (ms > this.#maxMs) this.#maxMs = ms;
    let bucket = 0;
    while (ms > (BUCKETS_MS[bucket] as number)) bucket++;
    (this.buckets[bucket] as number)++;
    if (code === undefined) return;
    if (code === "REMOTE_ERROR" && isExpectedError(thrown)) {
      this.expectedErrors++;
      return;
    }
    // Every move of a singleton or an entity refuses the calls that wait, and the next instance handles them.
    if (code !== "ACTOR_STOPPED") this.errors++;
    this.failures.set(code, (this.failures.get(code) ?? 0) + 1);
  }

  /** The calls of the current minute. */
  get minute(): CallTotals {
    const { calls, errors, expectedErrors, totalMs } = this.#before;
    return {
      calls: this.calls - calls,
      errors: this.errors - errors,
      expectedErrors: this.expectedErrors - expectedErrors,
      totalMs: this.totalMs - totalMs,
      maxMs: this.#maxMs,
    };
  }

  beginMinute(): void {
    const { calls, errors, expectedErrors, totalMs } = this;
    this.#before = { calls, errors, expectedErrors, totalMs };
    this.#maxMs = 0;
  }
}
