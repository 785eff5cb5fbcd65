import { detached, onAbort } from "./detached.js";
import { queueMicrotask, realTimers, skippedMs } from "./real-timers.js";

/** A scheduled call. `cancel` is idempotent, and harmless after the call. */
export interface Timer {
  cancel(): void;
}

/** The source of time. Functions that wait take one, so that tests and simulations can run in virtual time. */
export interface Clock {
  /** Milliseconds of a monotonic clock with any origin. */
  now(): number;
  /** Calls `callback` once after `delayMs` (≥ 0), but never before `schedule` has returned. */
  schedule(delayMs: number, callback: () => void): Timer;
  /** Milliseconds since 1970, for calendar times. It can be set, so it measures no durations. Default: `Date.now()`. */
  wallTime?(): number;
}

/** The calendar time of a clock, in milliseconds since 1970. */
export function wallTime(clock: Clock): number {
  return clock.wallTime?.() ?? Date.now();
}

/** `setTimeout` runs callbacks with a longer delay at once. */
export const LONGEST_TIMEOUT_MS = 2_147_483_647;

/**
 * The monotonic clock of the process. Pending timers keep the process alive. The maximum delay is 24 days. Callbacks
 * run outside any `AsyncLocalStorage` context. The fake timers of a test can advance this clock, but do not stop it.
 */
export const systemClock: Clock = Object.freeze({
  // performance.now() would load modules at the first call, which takes more than a millisecond.
  now() {
    const [seconds, nanoseconds] = realTimers.hrtime();
    return seconds * 1_000 + nanoseconds / 1_000_000 + skippedMs();
  },
  schedule(delayMs: number, callback: () => void): Timer {
    const isFaked = "clock" in setTimeout;
    return isFaked ? setBothTimers(delayMs, callback) : setTimer(realTimers, delayMs, callback);
  },
});

let isRinging = false;

/** Sets a real timer and a fake timer. The first to fire calls back. */
function setBothTimers(delayMs: number, callback: () => void): Timer {
  const cancel = () => {
    for (const timer of timers.splice(0)) timer.cancel();
  };
  const ring = () => {
    cancel();
    isRinging = true;
    try {
      callback();
    } finally {
      isRinging = false;
    }
  };
  const timers = [setTimer(realTimers, delayMs, ring)];
  const skippedBefore = skippedMs();
  const addFake = () => {
    const leftMs = delayMs - Math.round(skippedMs() - skippedBefore);
    const fakes = { setTimeout, clearTimeout, setImmediate, clearImmediate };
    if (timers.length > 0) timers.push(setTimer(leftMs <= 0 && delayMs > 0 ? realTimers : fakes, leftMs, ring));
  };
  // Otherwise a test that skips a day in one call would run a day of heartbeats, to which no socket can respond.
  if (isRinging) queueMicrotask(addFake);
  else addFake();
  return { cancel };
}

function setTimer(timers: Omit<typeof realTimers, "hrtime">, delayMs: number, callback: () => void): Timer {
  if (delayMs <= 0) {
    // A time-out of 0 takes a millisecond. setImmediate runs at the end of this turn.
    const handle = detached(() => timers.setImmediate(callback));
    return { cancel: () => timers.clearImmediate(handle) };
  }
  // setTimeout cuts off fractions, and a callback that runs too early would have to wait again.
  const handle = detached(() => timers.setTimeout(callback, Math.min(Math.ceil(delayMs), LONGEST_TIMEOUT_MS)));
  return { cancel: () => timers.clearTimeout(handle) };
}

/** Calls `act` after `delayMs`, or never if that is infinite. Returns a function that cancels the call. */
export function after(clock: Clock, delayMs: number, act: () => void): () => void {
  const timer = delayMs < Infinity ? clock.schedule(Math.max(0, delayMs), act) : undefined;
  return () => timer?.cancel();
}

/** Resolves after `delayMs`, or as soon as the signal aborts. The signal shows which of the two happened. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const cancel = after(clock, delayMs, () => {
      leave?.();
      resolve();
    });
    const leave =
      signal &&
      onAbort(signal, () => {
        cancel();
        resolve();
      });
  });
}
