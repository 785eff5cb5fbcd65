import { type Clock, type Endpoint, formatEndpoint } from "@rollcall/core";
import type { Joiner, JoinOutcome } from "../../src/index.js";

/** An attempt that the test or `behaviour` ends. */
export interface Attempt {
  readonly endpoint: string;
  readonly at: number;
  readonly signal: AbortSignal;
  readonly settled: boolean;
  answer(outcome: JoinOutcome): void;
  fail(error: Error): void;
}

export type Behaviour = (endpoint: string, attempt: Attempt) => unknown;

/** Records all attempts. An attempt stays open unless `behaviour` answers it. It rejects when aborted. */
export class FakeJoiner implements Joiner {
  readonly attempts: Attempt[] = [];
  behaviour: Behaviour = () => {};
  /** Maximum number of attempts that were open at the same time. */
  mostOpen = 0;
  #openNow = 0;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  join(endpoint: Endpoint, signal: AbortSignal): Promise<JoinOutcome> {
    return new Promise((resolve, reject) => {
      let settled = false;
      const once =
        <T>(settle: (value: T) => void) =>
        (value: T) => {
          if (!settled) this.#openNow--;
          settled = true;
          settle(value);
        };
      const attempt: Attempt = {
        endpoint: formatEndpoint(endpoint),
        at: this.#clock.now(),
        signal,
        get settled() {
          return settled;
        },
        answer: once(resolve),
        fail: once(reject),
      };
      signal.addEventListener("abort", () => attempt.fail(signal.reason));
      this.attempts.push(attempt);
      this.mostOpen = Math.max(this.mostOpen, ++this.#openNow);
      this.behaviour(attempt.endpoint, attempt);
    });
  }

  get open(): readonly Attempt[] {
    return this.attempts.filter((attempt) => !attempt.settled);
  }

  /** The endpoints of all attempts, in order. */
  get tried(): readonly string[] {
    return this.attempts.map((attempt) => attempt.endpoint);
  }

  /** The times of the attempts on an endpoint. */
  triedAt(endpoint: string): readonly number[] {
    return this.attempts.filter((attempt) => attempt.endpoint === endpoint).map((attempt) => attempt.at);
  }

  /** The open attempt on an endpoint. Throws if there is none. */
  attemptOn(endpoint: string): Attempt {
    const found = this.open.find((attempt) => attempt.endpoint === endpoint);
    if (found === undefined) throw new Error(`no attempt on ${endpoint} is open; tried: ${this.tried.join(", ")}`);
    return found;
  }
}

/** The error of a system call if no process listens. */
export function connectionRefused(endpoint: string): Error {
  return Object.assign(new Error(`connect ECONNREFUSED ${endpoint}`), { code: "ECONNREFUSED" });
}
