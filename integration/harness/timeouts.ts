/**
 * How long a test waits for an expected event, in milliseconds. This only detects events that never happen: when
 * twenty processes share two processors, everything takes ten times as long.
 */
export const IN_TIME_MS = 60_000;

/** How much a busy machine may add to a promised time limit, in milliseconds. */
export const BUSY_MACHINE_MS = 20_000;

/** A wait for a condition has run out of time. */
export class WaitTimeoutError extends Error {
  override name = "WaitTimeoutError";
}
