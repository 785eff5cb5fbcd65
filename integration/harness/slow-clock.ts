import { type Clock, systemClock } from "@rollcall/core";

const TIMES = 5;

/**
 * A clock that runs five times slower, and makes all time-outs five times longer. For clients that have to get an
 * answer on a busy machine. Not for clients that have to meet a server's deadline, such as the renewal of a lease.
 */
export const slowClock: Clock = {
  now: () => systemClock.now() / TIMES,
  schedule: (delayMs, callback) => systemClock.schedule(delayMs * TIMES, callback),
};
