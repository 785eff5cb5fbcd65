import type { Clock } from "@rollcall/core";
import { DeadlineTimer, Queue, type TurnScheduler, type Work } from "@rollcall/core/internal";

/** If the other node acknowledges nothing for so long, its calls start although there is no room. In milliseconds. */
const STALL_MS = 1_000;

export interface BackpressureContext {
  readonly clock: Clock;
  readonly turns: TurnScheduler;
  /** Whether so many answers wait to be sent that no further call should start. */
  readonly isFull: () => boolean;
}

/**
 * Delays the calls of one other node while their answers are produced faster than that node reads them. Otherwise
 * actors would handle calls whose answers have to be dropped.
 *
 * A delayed call keeps its actor busy. So the delay ends if the other node stops reading: it must not block the callers
 * on further nodes.
 *
 * At most `mailboxSize` calls are delayed for a reentrant actor.
 */
export class Backpressure implements Work {
  /** Whether a call has to be passed to {@link delay}. It must not overtake those that wait. Read for each call. */
  mustWait = false;
  readonly #context: BackpressureContext;
  readonly #delayed = new Queue<() => void>();
  readonly #timer: DeadlineTimer;
  #isStalled = false;
  #isScheduled = false;

  constructor(context: BackpressureContext) {
    this.#context = context;
    this.#timer = new DeadlineTimer(context.clock, () => this.#giveUp());
  }

  /** Must be called when a frame has been added to those that wait. */
  review(): void {
    this.mustWait = this.#delayed.length > 0 || !this.#mayStart();
  }

  delay(start: () => void): void {
    this.#delayed.push(start);
    this.#timer.ringBy(this.#context.clock.now() + STALL_MS);
  }

  /** The other node has read frames. */
  acknowledged(): void {
    this.#isStalled = false;
    this.review();
    if (this.#delayed.length === 0) return;
    this.#timer.ringAt(this.#context.clock.now() + STALL_MS);
    this.#schedule();
  }

  /** The other node is gone. */
  close(): void {
    this.#timer.stop();
    this.#giveUp();
  }

  work(steps: number): number {
    let left = steps;
    for (; left > 0 && this.#isReady(); left--) this.#delayed.shift()?.();
    this.review();
    if (this.#isReady()) return 0;
    this.#isScheduled = false;
    if (this.#delayed.length === 0) this.#timer.ringAt(Number.POSITIVE_INFINITY);
    return Math.max(1, left);
  }

  #mayStart(): boolean {
    return !this.#context.isFull() || this.#isStalled;
  }

  #isReady(): boolean {
    return this.#delayed.length > 0 && this.#mayStart();
  }

  #giveUp(): void {
    this.#isStalled = true;
    this.review();
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || !this.#isReady()) return;
    this.#isScheduled = true;
    this.#context.turns.act(this);
  }
}
