import type { Clock } from "@rollcall/core";

/** In steps of `settings.leave.stepTimeoutMs`. The attempt lasts longer while actors stop, or if none was given up. */
const STEPS = { beginsAfter: 3.5, lasts: 2 };
/** With a deadline, in parts of the time that is left. */
const SHARES = { beginsAfter: 0.75, endsAfter: 0.95 };

/**
 * Limits how long a leaving node keeps a shard.
 *
 * A kept shard accepts calls, and these can be slow too. With steady traffic, no attempt would succeed, and the node
 * would end with all states of the shard. So the last attempt is not postponed for slow actors.
 */
export class LastAttempt {
  readonly #clock: Clock;
  readonly #beginsAt: number;
  readonly #endsAt: () => number;
  /** Without a deadline, actors that are only slow get their usual time. See `Drain`. */
  #mustEnd: boolean;

  constructor(clock: Clock, drain: { readonly stepMs: number; readonly lastStopAt: number }, deadline: number) {
    const now = clock.now();
    this.#clock = clock;
    this.#mustEnd = deadline !== Infinity;
    if (this.#mustEnd) {
      this.#beginsAt = now + SHARES.beginsAfter * (deadline - now);
      this.#endsAt = () => now + SHARES.endsAfter * (deadline - now);
    } else {
      const { stepMs } = drain;
      this.#beginsAt = now + STEPS.beginsAfter * stepMs;
      // While actors of any shard stop, the others may be next in a queue, such as for a connection.
      this.#endsAt = () => Math.max(this.#beginsAt + STEPS.lasts * stepMs, drain.lastStopAt + stepMs);
    }
  }

  get isDue(): boolean {
    return this.#clock.now() >= this.#beginsAt;
  }

  /** Whether the actors that still work have to be given up, so that the states of the others can move. */
  get isOver(): boolean {
    return this.#mustEnd && this.#clock.now() >= this.#endsAt();
  }

  /** The time until it begins or ends. */
  get changesInMs(): number {
    const now = this.#clock.now();
    return ([this.#beginsAt, this.#endsAt()].find((at) => at > now) ?? Infinity) - now;
  }

  /** An actor of the shard was given up. */
  sawHang(): void {
    this.#mustEnd = true;
  }
}
