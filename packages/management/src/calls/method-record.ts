import type { ActorErrorCode, ObservedMethod } from "@rollcall/cluster/actors";
import { isExpectedError } from "@rollcall/cluster/internal";
import { Ranking } from "@rollcall/core/internal";
import type { CallFailure } from "../reports.js";

/** Upper bounds of the histogram's buckets, in milliseconds. The last bucket has none. */
export const BUCKETS_MS: readonly number[] = [1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000];

/** Number of actors in the list of the slowest, and the shortest call that counts for it, in milliseconds. */
const SLOWEST = 10;
const SLOW_MS = 1;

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

/** One value for the current minute, and one for the minute before. */
export class TwoMinutes<Value> {
  readonly #make: () => Value;
  #current: Value | undefined;
  #last: Value | undefined;

  constructor(make: () => Value) {
    this.#make = make;
  }

  get current(): Value {
    this.#current ??= this.#make();
    return this.#current;
  }

  get both(): Value[] {
    return [this.#last, this.#current].filter((value) => value !== undefined);
  }

  /** @param isNext whether the new minute follows the current one */
  begin(isNext: boolean): void {
    this.#last = isNext ? this.#current : undefined;
    this.#current = undefined;
  }
}

/** The calls of one method since the start. */
export class CountedMethod {
  readonly actorClass: string;
  readonly method: string;
  calls = 0;
  errors = 0;
  /** Errors of the domain. They are not part of `errors` and `failures`. */
  expectedErrors = 0;
  totalMs = 0;
  /** Failed calls by code. */
  readonly failures = new Map<ActorErrorCode, number>();
  protected readonly clock: RecordClock;
  /** The longest call of the current minute, and the other values at its beginning. */
  protected maxMs = 0;
  #before = { calls: 0, errors: 0, expectedErrors: 0, totalMs: 0 };

  constructor(actorClass: string, method: string, clock: RecordClock) {
    this.actorClass = actorClass;
    this.method = method;
    this.clock = clock;
  }

  /** The calls of the current minute. */
  get minute(): CallTotals {
    const { calls, errors, expectedErrors, totalMs } = this.#before;
    return {
      calls: this.calls - calls,
      errors: this.errors - errors,
      expectedErrors: this.expectedErrors - expectedErrors,
      totalMs: this.totalMs - totalMs,
      maxMs: this.maxMs,
    };
  }

  /** The latest failure with each code. */
  latestFailures(_now: number): CallFailure[] {
    return [];
  }

  /** @param _isNext whether the new minute follows the current one */
  beginMinute(_isNext: boolean): void {
    const { calls, errors, expectedErrors, totalMs } = this;
    this.#before = { calls, errors, expectedErrors, totalMs };
    this.maxMs = 0;
  }
}

/** The calls of one method that this node has handled. Counting one takes a few dozen nanoseconds. */
export class MethodRecord extends CountedMethod implements ObservedMethod {
  /** The calls in each bucket alone, without those in lower ones. */
  readonly buckets = new Float64Array(BUCKETS_MS.length + 1);
  /** The longest call of each actor, in milliseconds. */
  readonly slowest = new TwoMinutes(() => new Ranking(SLOWEST));

  ended(startedAt: number, code: ActorErrorCode | undefined, thrown?: unknown, actor?: string): void {
    const now = this.clock.now();
    this.clock.passed(now);
    const ms = now - startedAt;
    this.calls++;
    this.totalMs += ms;
    if (ms > this.maxMs) this.maxMs = ms;
    if (ms >= SLOW_MS && actor !== undefined) this.slowest.current.raise(actor, Math.round(ms));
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

  override beginMinute(isNext: boolean): void {
    super.beginMinute(isNext);
    this.slowest.begin(isNext);
  }
}
