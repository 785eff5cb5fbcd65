import type { Clock, Timer } from "@rollcall/core";

/** A timer that is later than this shows a busy process or machine, in milliseconds. */
const LATE_MS = 10;

/**
 * Limits the wait for a peer. Node.js runs timers before it reads sockets, so a process that wakes up late may have the
 * response already. Such a process waits once more, for as long as it was late, but not longer than the timeout.
 */
export function responseTimeout(clock: Clock, timeoutMs: number, timeOut: () => void): Timer {
  const dueAt = clock.now() + timeoutMs;
  let timer = clock.schedule(timeoutMs, () => {
    const lateMs = clock.now() - dueAt;
    if (lateMs > LATE_MS) timer = clock.schedule(Math.min(lateMs, timeoutMs), timeOut);
    else timeOut();
  });
  return { cancel: () => timer.cancel() };
}
