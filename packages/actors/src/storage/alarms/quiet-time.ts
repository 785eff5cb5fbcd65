import type { Clock } from "@rollcall/core";
import { DeadlineTimer, PauseDetector } from "@rollcall/core/internal";

/** How often the node checks whether its process has stood still, in milliseconds. */
const TICK_MS = 1_000;
/**
 * How long the process has to stand still before that counts as a pause, after which alarms wait briefly. In
 * milliseconds.
 */
const PAUSE_MS = 2_000;
/**
 * How long alarms wait after the process has stood still, in milliseconds. In this time, the node learns whether the
 * cluster has downed it meanwhile.
 */
const QUIET_MS = 1_000;
/**
 * The least time between two waits after a pause of the process, in milliseconds. So alarms still fire in a process
 * that pauses often.
 */
const QUIET_EVERY_MS = 10_000;

/**
 * Notices that the process has stood still, and then gives a short *quiet time* in which the node begins no work of its
 * own, such as alarms. The cluster may have downed the node during the pause.
 */
export class QuietTime {
  readonly #clock: Clock;
  readonly #pauses = new PauseDetector(PAUSE_MS);
  readonly #tick: DeadlineTimer;
  #checkedAt: number;
  #since = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#checkedAt = clock.now();
    this.#tick = new DeadlineTimer(clock, (now) => {
      this.#check(now);
      this.#tick.ringAt(now + TICK_MS);
    });
    this.#tick.ringAt(this.#checkedAt + TICK_MS);
  }

  remainingMs(): number {
    const now = this.#clock.now();
    this.#check(now);
    return Math.max(0, this.#since + QUIET_MS - now);
  }

  stop(): void {
    this.#tick.stop();
  }

  #check(now: number): void {
    const hasPaused = this.#pauses.check(now, this.#checkedAt + TICK_MS) > 0;
    if (hasPaused && now >= this.#since + QUIET_EVERY_MS) this.#since = now;
    this.#checkedAt = now;
  }
}
