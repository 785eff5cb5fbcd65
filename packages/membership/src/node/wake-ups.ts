import type { Clock } from "@rollcall/core";
import { wallTime } from "@rollcall/core/internal";

/** A clock that reports how late each of its timers is. A measurement then needs no timer that wakes an idle process. */
export function reportingWakeUps(clock: Clock, report: (lateMs: number) => void): Clock {
  return {
    now: () => clock.now(),
    wallTime: () => wallTime(clock),
    schedule: (delayMs, act) => {
      const dueAt = clock.now() + Math.max(0, delayMs);
      return clock.schedule(delayMs, () => {
        const lateMs = clock.now() - dueAt;
        act();
        report(lateMs);
      });
    },
  };
}
