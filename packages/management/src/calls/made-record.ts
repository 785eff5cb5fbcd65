import { type ActorErrorCode, isActorError } from "@rollcall/cluster/actors";
import { entityOf, isExpectedError } from "@rollcall/cluster/internal";
import { describeThrown, excerpt, MAX_MESSAGE, withoutSecrets } from "@rollcall/core/internal";
import type { CallFailure } from "../reports.js";
import { FrequentNames } from "./frequent-names.js";
import { CountedMethod, TwoMinutes } from "./method-record.js";

/** Number of actors that are counted for each method and minute. */
const NAMES = 32;
/** So many calls a second are counted by actor. Beyond them, about one in `STRIDE` stands for the others. */
const EXACT_CALLS = 200;
const STRIDE = 256;
/** How long a failure is reported, in milliseconds. */
const KEPT_MS = 600_000;

interface Failure {
  /** Not the error itself, which can hold an input of any size. */
  readonly message: string;
  readonly actor: string;
  readonly at: number;
  /** Number of calls that had not failed before it. */
  readonly good: number;
}

/** The calls of one method that this node has made, by what their callers got. */
export class MadeRecord extends CountedMethod {
  /** Calls that their own signal has ended. They are part of `calls`, and no errors. */
  aborted = 0;
  readonly busiest = new TwoMinutes(() => new FrequentNames(NAMES));
  readonly failing = new TwoMinutes(() => new FrequentNames(NAMES));
  /** By code. */
  readonly #latest = new Map<ActorErrorCode, Failure>();
  /** The calls until the next sample, and the number that it stands for. */
  #countdown = 1;
  #weight = 1;
  #second = { endsAt: -Infinity, samples: 0 };

  readonly succeeded = (): void => {
    this.calls++;
  };

  readonly ofAttempt = { succeeded: this.succeeded, failed() {} };

  began(actor: string): this {
    if (--this.#countdown === 0) this.#sample(actor);
    return this;
  }

  override beginMinute(isNext: boolean): void {
    super.beginMinute(isNext);
    this.busiest.begin(isNext);
    this.failing.begin(isNext);
  }

  override latestFailures(now: number): CallFailure[] {
    const recent = [...this.#latest].filter(([, { at }]) => now - at < KEPT_MS);
    return recent.map(([code, { actor, at, good, message }]) => ({
      code,
      message: excerpt(withoutSecrets(message), MAX_MESSAGE),
      agoMs: Math.round(now - at),
      hasRecovered: this.#good > good,
      ...entityOf(actor),
    }));
  }

  get #good(): number {
    return this.calls - this.errors - this.aborted;
  }

  failed(actor: string, error: unknown, isAborted: boolean): void {
    const now = this.clock.now();
    this.clock.passed(now);
    this.calls++;
    // The reason of `AbortSignal.timeout`.
    const isLate = isAborted && error instanceof DOMException && error.name === "TimeoutError";
    const code = isLate ? "TIMED_OUT" : isActorError(error) ? error.code : "REMOTE_ERROR";
    if (isAborted && !isLate) this.aborted++;
    else if (code === "REMOTE_ERROR" && isExpectedError(error)) this.expectedErrors++;
    else {
      this.errors++;
      this.failures.set(code, (this.failures.get(code) ?? 0) + 1);
      this.#latest.set(code, { message: describeThrown(error), actor, at: now, good: this.#good });
      this.failing.current.add(actor);
    }
  }

  #sample(actor: string): void {
    const now = this.clock.now();
    this.clock.passed(now);
    this.busiest.current.add(actor, this.#weight);
    if (now >= this.#second.endsAt) this.#second = { endsAt: now + 1_000, samples: 0 };
    // Random, because callers may take their keys in turn.
    this.#weight = ++this.#second.samples < EXACT_CALLS ? 1 : 1 + Math.floor(Math.random() * 2 * STRIDE);
    this.#countdown = this.#weight;
  }
}
