/** When a failed alarm fires again. */
import type { Random } from "@rollcall/core";
import { backoffMs } from "@rollcall/core/internal";

/** The longest pause after an error, and after an interruption. In milliseconds. */
export const LAST_RETRY_MS = 60_000;
const LAST_RESTART_MS = 3_600_000;

/** The pause after `onAlarm` has thrown, in milliseconds. @param failures the number of earlier ones in a row */
export function afterFailedHandler(failures: number): number {
  return backoffMs(failures, 1_000, LAST_RETRY_MS);
}

/**
 * The time from the start of an attempt to the next one if it never ends, in milliseconds. It grows fast, because the
 * handler may be what ends the process. The jitter parts that alarm from the others that have run beside it.
 *
 * @param interruptions the number of earlier ones in a row
 */
export function afterInterruption(interruptions: number, random: Random): number {
  const jitter = interruptions === 0 ? 1 : 1 + random() / 2;
  return backoffMs(interruptions, 2_000, LAST_RESTART_MS / 1.5, 4) * jitter;
}

/** The pause after the actor of an alarm could not be started, or has not got to the alarm, in milliseconds. */
export function afterFailedWaking(failures: number, atMostMs: number): number {
  return backoffMs(failures, 250, atMostMs);
}
