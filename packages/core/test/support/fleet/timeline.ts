import type { Clock, Timer } from "@rollcall/core";
import { type CallOwner, TimerQueue } from "../../../../testkit/src/timer-queue.ts";

/** Virtual time for code without promises. `VirtualClock` watches promises, and so has to be awaited. */
export class Timeline implements Clock {
  readonly #queue = new TimerQueue();
  readonly #owner: CallOwner = { state: "running", pending: 0, hold() {} };
  #now = 0;

  now(): number {
    return this.#now;
  }

  at(time: number, callback: () => void): Timer {
    return this.#queue.add(time, callback, this.#owner);
  }

  schedule(delayMs: number, callback: () => void): Timer {
    return this.at(this.#now + delayMs, callback);
  }

  /** Runs until nothing is scheduled. */
  run(): void {
    while (this.#queue.length > 0) {
      this.#now = this.#queue.nextAt;
      this.#queue.runFirst();
    }
  }
}
