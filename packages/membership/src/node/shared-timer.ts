import type { Clock, Timer } from "@rollcall/core";
import { DeadlineTimer } from "@rollcall/core/internal";

/**
 * Timers count whole milliseconds and may fire a fraction too early. A wait longer than this, in milliseconds, is
 * extended by one millisecond, so that it does not need a second timer.
 */
const LONG_MS = 20;

/** If a cancelled timer would fire later than this, in milliseconds, it is rescheduled at once. */
const IDLE_MS = 100;

interface Call extends Timer {
  readonly at: number;
  readonly act: () => void;
}

/**
 * A clock that runs all its timers on one. That timer only moves to an earlier time. Cancelling a call leaves it in
 * place, and it is rescheduled after it has fired.
 *
 * Each timer of Node.js wakes the process at the time for which it was first set, even if it was cancelled. These
 * wake-ups are most of the cost of a node at rest. If the next wake-up would be unnecessary and is not imminent, the
 * timer fires at once, while the process is awake anyway.
 *
 * Suitable for a small number of timers, because it examines all of them each time it fires.
 */
export class SharedTimer implements Clock {
  readonly #clock: Clock;
  readonly #calls = new Set<Call>();
  readonly #timer: DeadlineTimer;

  constructor(clock: Clock) {
    this.#clock = clock;
    const schedule = (delayMs: number, act: () => void) =>
      clock.schedule(delayMs > LONG_MS ? delayMs + 1 : delayMs, act);
    this.#timer = new DeadlineTimer({ now: () => clock.now(), schedule }, (now) => this.#ring(now));
  }

  now(): number {
    return this.#clock.now();
  }

  schedule(delayMs: number, act: () => void): Timer {
    const call: Call = { at: this.#clock.now() + delayMs, act, cancel: () => this.#cancel(call) };
    this.#calls.add(call);
    this.#timer.ringBy(call.at);
    return call;
  }

  #cancel(call: Call): void {
    if (!this.#calls.delete(call)) return;
    const now = this.#clock.now();
    // Clear the timer after the last call, because an active timer would keep the process alive.
    if (this.#calls.size === 0) this.#timer.ringAt(Infinity);
    else if (call.at === this.#timer.at && this.#nextAt() > call.at && call.at - now > IDLE_MS) {
      // Fire in 1 ms. With no delay, the clock would set no timer, and the process would still wake up for the old one.
      this.#timer.ringAt(now + 1);
    }
  }

  #ring(now: number): void {
    const due = [...this.#calls].filter(({ at }) => at <= now).sort((a, b) => a.at - b.at);
    try {
      // Skip a call that an earlier call has cancelled.
      for (const call of due) if (this.#calls.delete(call)) call.act();
    } finally {
      // Set the timer even if a call throws, so that the other calls still run.
      this.#timer.ringBy(this.#nextAt());
    }
  }

  #nextAt(): number {
    return Math.min(...[...this.#calls].map(({ at }) => at));
  }
}
