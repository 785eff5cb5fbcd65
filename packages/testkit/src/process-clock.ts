import type { Clock, Timer } from "@rollcall/core";
import type { CallOwner, ScheduledCall, TimerQueue } from "./timer-queue.js";

/**
 * The clock of one process. All processes share the virtual time, but each can be frozen or killed on its own.
 * Created by `VirtualClock.process()`.
 */
export class ProcessClock implements Clock, CallOwner {
  /** Maintained by the timer queue. */
  pending = 0;
  /** @internal The actors of the process call it with the time of each alarm that the program sets. */
  onAlarmSet: ((at: number) => void) | undefined;
  readonly #queue: TimerQueue;
  readonly #now: () => number;
  readonly #startsAt: () => number;
  readonly #rate: number;
  #state: CallOwner["state"] = "running";
  #held: ScheduledCall[] = [];
  /** Callbacks for events from outside that arrived while the process was frozen. */
  #inbox: (() => void)[] = [];

  /**
   * @param startsAt the calendar time at the virtual time 0, in milliseconds since 1970
   * @param rate the speed of its monotonic time
   */
  constructor(queue: TimerQueue, now: () => number, startsAt: number | (() => number) = 0, rate = 1) {
    this.#rate = rate;
    this.#queue = queue;
    this.#now = now;
    this.#startsAt = typeof startsAt === "number" ? () => startsAt : startsAt;
  }

  get state(): CallOwner["state"] {
    return this.#state;
  }

  now(): number {
    return this.#now() * this.#rate;
  }

  wallTime(): number {
    return this.#startsAt() + this.#now();
  }

  schedule(delayMs: number, callback: () => void): Timer {
    if (this.#state === "dead") return NEVER;
    // With another rate, rounding could make a call early again and again.
    const afterMs = this.#rate === 1 || delayMs <= 0 ? delayMs : delayMs / this.#rate + 1e-6;
    return this.#queue.add(this.#now() + Math.max(0, afterMs), callback, this);
  }

  /**
   * Stops the process, as SIGSTOP or a blocked event loop does. No timer runs until {@link thaw}. Reactions to promises
   * that are settled elsewhere still run.
   */
  freeze(): void {
    if (this.#state === "running") this.#state = "frozen";
  }

  /**
   * Resumes the process. Timers that came due meanwhile run in order, and data from the network is delivered. Both
   * happen at the current virtual time, once the clock advances.
   *
   * @param first what runs first; in Node.js, this depends on where the event loop was stopped
   */
  thaw(first: "timers" | "network" = "timers"): void {
    if (this.#state !== "frozen") return;
    this.#state = "running";
    const timers = this.#held.splice(0);
    const runTimers = () => {
      for (const call of timers) if (call.callback !== undefined) this.#queue.addAgain(call, this.#now());
    };
    if (first === "timers") runTimers();
    for (const receive of this.#inbox.splice(0)) this.schedule(0, receive);
    if (first === "network") runTimers();
  }

  /** Ends the process. Neither existing nor new timers run any more. */
  kill(): void {
    if (this.#state === "dead") return;
    this.#queue.disown(this);
    this.#state = "dead";
    this.#held = [];
    this.#inbox = [];
  }

  /** Calls `act` now, or after {@link thaw} if the process is frozen. A dead process never calls it. */
  whenRunning(act: () => void): void {
    if (this.#state === "running") act();
    else if (this.#state === "frozen") this.#inbox.push(act);
  }

  hold(call: ScheduledCall): void {
    this.#held.push(call);
  }
}

const NEVER: Timer = Object.freeze({ cancel: () => {} });
