/**
 * When a failed alarm fires again. The counts are only in memory: a type keeps them while an actor is passivated, and they
 * begin anew on another node.
 */

/** The longest pause, in milliseconds. */
export const LAST_RETRY_MS = 60_000;

/** The pause after `onAlarm` has thrown, in milliseconds. @param failures the number of earlier ones in a row */
export function afterFailedHandler(failures: number): number {
  return Math.min(1_000 * 2 ** failures, LAST_RETRY_MS);
}

/** The pause after the actor of an alarm could not be started, or has not got to the alarm, in milliseconds. */
export function afterFailedWaking(failures: number, atMostMs: number): number {
  return Math.min(250 * 2 ** failures, atMostMs);
}
