import type { Clock, Timer } from "@rollcall/core";

/** A clock that advances with work: during {@link work}, the process is busy and no timers fire. */
export class BusyClock implements Clock {
  /** The longest time without a turn for timers and sockets, in milliseconds. */
  longestTurnMs = 0;
  readonly #clock: Clock;
  #workedMs = 0;
  #turnBegan = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  now(): number {
    return this.#clock.now() + this.#workedMs;
  }

  schedule(delayMs: number, callback: () => void): Timer {
    return this.#clock.schedule(delayMs, () => {
      this.#turnBegan = this.#workedMs;
      callback();
    });
  }

  work(ms: number): void {
    this.#workedMs += ms;
    this.longestTurnMs = Math.max(this.longestTurnMs, this.#workedMs - this.#turnBegan);
  }
}
