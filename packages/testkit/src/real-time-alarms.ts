import type { Logger } from "@rollcall/cluster";
import { systemClock } from "@rollcall/core";
import { wallTime } from "@rollcall/core/internal";
import type { ProcessClock } from "./process-clock.js";

/** If the two times are closer than this, an alarm does not show which of them it was computed from. In milliseconds. */
const MIN_GAP_MS = 86_400_000;
/** An alarm counts as computed from the real time if its distance to that time is at most this share of the gap. */
const NEAR = 0.1;

/**
 * `Date.now()` is not virtual. An alarm that is computed from it works in production, but in a simulation it lies years
 * ahead, and the test would wait for it in vain. Warns once for a whole simulation.
 */
export class RealTimeAlarms {
  #hasWarned = false;

  watch(clock: ProcessClock, logger: () => Logger): void {
    clock.onAlarmSet = (at) => {
      const [real, simulated] = [wallTime(systemClock), clock.wallTime()];
      const gapMs = Math.abs(real - simulated);
      if (this.#hasWarned || gapMs < MIN_GAP_MS || Math.abs(at - real) > NEAR * gapMs) return;
      this.#hasWarned = true;
      logger().warn(
        { alarmAt: new Date(at).toISOString(), simulatedTime: new Date(simulated).toISOString() },
        "an alarm is set near the real time, which is far from the simulated time. Compute it from this.context.now(), and not from Date.now(). For a fixed date, give SimulatedCluster the option startsAt",
      );
    };
  }
}
