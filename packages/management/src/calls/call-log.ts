import type { CallFigures } from "../reports.js";
import type { CallTotals, CountedMethod, RecordClock } from "./method-record.js";

/** Further methods share one record, whose class and method are both `other`. */
const MAX_METHODS = 200;
const OTHER = "other";

/** The names of classes can be computed, so they can have any length. */
const MAX_NAME_LENGTH = 100;

const MINUTE_MS = 60_000;
/** Number of past minutes in the figures. */
const MINUTES = 10;
/** Number of methods in the figures. */
const LISTED_METHODS = 100;

/** A minute with calls. */
interface Minute {
  /** Minutes since 1970. */
  readonly number: number;
  readonly methods: ReadonlyMap<CountedMethod, CallTotals>;
}

export interface RecorderClock {
  /** Milliseconds of a monotonic clock. */
  readonly now: () => number;
  /** When that clock was 0, in milliseconds since 1970. */
  readonly origin: number;
}

type RecordClass<Record> = new (actorClass: string, method: string, clock: RecordClock) => Record;

/** A record for each method, and their totals in the last minutes. */
export class CallLog<Record extends CountedMethod> {
  readonly #Record: RecordClass<Record>;
  readonly now: () => number;
  readonly #origin: number;
  readonly #startedAt: number;
  readonly #records = new Map<string, Record>();
  /** Oldest first. */
  #past: Minute[] = [];
  #minute: number;
  #minuteEndsAt: number;

  constructor({ now, origin }: RecorderClock, Record: RecordClass<Record>) {
    this.#Record = Record;
    this.now = now;
    this.#origin = origin;
    this.#startedAt = now();
    this.#minute = this.#minuteAt(this.#startedAt);
    this.#minuteEndsAt = this.#startOf(this.#minute + 1);
  }

  /** The methods that were called, with their totals since the start. */
  get records(): readonly Record[] {
    this.passed(this.now());
    return [...this.#records.values()];
  }

  of(actorClass: string, method: string): Record {
    const className = actorClass.slice(0, MAX_NAME_LENGTH);
    const name = method.slice(0, MAX_NAME_LENGTH);
    const hasRoom = this.#records.size < MAX_METHODS || this.#records.has(`${className} ${name}`);
    return hasRoom ? this.#record(className, name) : this.#record(OTHER, OTHER);
  }

  /** Begins a new minute if it is time. */
  readonly passed = (now: number): void => {
    if (now < this.#minuteEndsAt) return;
    this.#past.push(this.#current());
    for (const record of this.#records.values()) record.beginMinute(now < this.#minuteEndsAt + MINUTE_MS);
    this.#minute = this.#minuteAt(now);
    this.#minuteEndsAt = this.#startOf(this.#minute + 1);
    this.#past = this.#past.filter(({ number }) => number >= this.#minute - MINUTES);
  };

  /** The calls of the last minutes. */
  figures(): CallFigures {
    const now = this.now();
    this.passed(now);
    const minutes = [...this.#past, this.#current()];
    const first = Math.max(this.#minute - MINUTES, this.#minuteAt(this.#startedAt));
    const totals = new Map<CountedMethod, CallTotals>();
    for (const { methods } of minutes) {
      for (const [record, calls] of methods) totals.set(record, sum([totals.get(record) ?? NONE, calls]));
    }
    const busiest = [...totals]
      .sort(([, a], [, b]) => b.errors - a.errors || b.calls - a.calls)
      .slice(0, LISTED_METHODS);
    return {
      sinceMs: Math.round(now - Math.max(this.#startedAt, this.#startOf(first))),
      methods: busiest.map(([record, { calls, errors, expectedErrors, totalMs, maxMs }]) => {
        const { actorClass, method } = record;
        const failures = record.latestFailures(now);
        const more = { ...(expectedErrors > 0 && { expectedErrors }), ...(failures.length > 0 && { failures }) };
        return { actorClass, method, calls, errors, ...more, meanMs: totalMs / calls, maxMs };
      }),
      minutes: Array.from({ length: this.#minute - first + 1 }, (_, index) => {
        const methods = minutes.find(({ number }) => number === first + index)?.methods.values() ?? [];
        const { calls, errors } = sum([...methods]);
        return { at: (first + index) * MINUTE_MS, calls, errors };
      }),
    };
  }

  #record(actorClass: string, method: string): Record {
    const key = `${actorClass} ${method}`;
    const record = this.#records.getOrInsertComputed(key, () => new this.#Record(actorClass, method, this));
    return record;
  }

  #current(): Minute {
    const methods = [...this.#records.values()].map((record) => [record, record.minute] as const);
    return { number: this.#minute, methods: new Map(methods.filter(([, { calls }]) => calls > 0)) };
  }

  #minuteAt(now: number): number {
    return Math.floor((this.#origin + now) / MINUTE_MS);
  }

  #startOf(minute: number): number {
    return minute * MINUTE_MS - this.#origin;
  }
}

const NONE: CallTotals = { calls: 0, errors: 0, expectedErrors: 0, totalMs: 0, maxMs: 0 };

function sum(all: readonly CallTotals[]): CallTotals {
  return all.reduce(
    (a, b) => ({
      calls: a.calls + b.calls,
      errors: a.errors + b.errors,
      expectedErrors: a.expectedErrors + b.expectedErrors,
      totalMs: a.totalMs + b.totalMs,
      maxMs: Math.max(a.maxMs, b.maxMs),
    }),
    NONE,
  );
}
