import type { Clock } from "@rollcall/core";

/** In steps of `settings.leave.stepTimeoutMs`. The attempt lasts longer if no actor of the shard was given up. */
const STEPS = { beginsAfter: 3.5, lasts: 2 };
/** With a deadline, in parts of the time that is left. */
const SHARES = { beginsAfter: 0.75, endsAfter: 0.95 };

interface Leave {
  readonly stepMs: number;
  /** When a slow actor of any shard has last stopped by itself. */
  readonly lastStopAt: number;
}

/**
 * Limits how long a leaving node keeps a shard.
 *
 * A kept shard accepts calls, and these can be slow too. With steady traffic, no attempt would succeed, and the node
 * would end with all states of the shard. So the last attempt is not postponed for slow actors.
 */
export class LastAttempt {
  readonly #clock: Clock;
  readonly #leave: Leave;
  readonly #hasDeadline: boolean;
  readonly #beginsAt: number;
  #endsAt: number;
  /** Without a deadline, actors that are only slow get their usual time. See `Drain`. */
  #mustEnd: boolean;

  constructor(clock: Clock, leave: Leave, deadline: number) {
    const now = clock.now();
    this.#clock = clock;
    this.#leave = leave;
    this.#mustEnd = this.#hasDeadline = deadline !== Infinity;
    if (this.#hasDeadline) {
      this.#beginsAt = now + SHARES.beginsAfter * (deadline - now);
      this.#endsAt = now + SHARES.endsAfter * (deadline - now);
    } else {
      this.#beginsAt = now + STEPS.beginsAfter * leave.stepMs;
      this.#endsAt = this.#beginsAt + STEPS.lasts * leave.stepMs;
    }
  }

  /** @param waitsForSlow whether the slow actors of the previous attempt still work */
  isDue(waitsForSlow: boolean): boolean {
    return this.#clock.now() >= (waitsForSlow ? this.#afterQueue(this.#beginsAt) : this.#beginsAt);
  }

  /** Whether the actors that still work have to be given up, so that the states of the others can move. */
  get isOver(): boolean {
    return this.#mustEnd && this.#clock.now() >= this.#afterQueue(this.#endsAt);
  }

  /** The time until it begins or ends. */
  get changesInMs(): number {
    const now = this.#clock.now();
    const times = [this.#afterQueue(this.#beginsAt), this.#afterQueue(this.#endsAt)];
    return (times.find((at) => at > now) ?? Infinity) - now;
  }

  /** An attempt begins. A late one lasts as long as a punctual one. */
  sawAttempt(): void {
    if (!this.#hasDeadline) this.#endsAt = Math.max(this.#endsAt, this.#clock.now() + STEPS.lasts * this.#leave.stepMs);
  }

  /** An actor of the shard was given up. */
  sawHang(): void {
    this.#mustEnd = true;
  }

  /** While slow actors stop one by one, the others may be next in a queue, such as for a connection. */
  #afterQueue(at: number): number {
    return this.#hasDeadline ? at : Math.max(at, this.#leave.lastStopAt + this.#leave.stepMs);
  }
}
