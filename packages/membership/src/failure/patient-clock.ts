import type { Clock, Timer } from "@rollcall/core";

/** How often a timer of an overloaded node starts again. */
const MAX_RESTARTS = 4;

/**
 * A clock for the timeouts and retries of connections. A timer that is due while the node is overloaded starts again.
 * Otherwise the node would give up handshakes that only wait for a processor, and would spend its time on new ones.
 */
export function patientClock(clock: Clock, isOverloaded: () => boolean): Clock {
  return {
    now: () => clock.now(),
    schedule(delayMs, act) {
      let restarts = 0;
      const ring = () => {
        if (isOverloaded() && restarts++ < MAX_RESTARTS) timer = clock.schedule(delayMs, ring);
        else act();
      };
      let timer: Timer = clock.schedule(delayMs, ring);
      return { cancel: () => timer.cancel() };
    },
  };
}
