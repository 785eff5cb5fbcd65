/** A token lasts this long on the clock. A finer step would exhaust the tokens that fences can use sooner. */
const STEP_MS = 100;
/** Makes tokens equal to the seconds since 1970 in June 2025, and higher ever after. Stored tokens may be such seconds. */
const OFFSET = 15_750_000_000;
/** The clock reaches this token in 2046. Fences need tokens below 2^33, so a later time is taken for a wrong one. */
const LAST_BY_CLOCK = 8_400_000_000;

/**
 * The token for the next owner of a key. It follows the calendar on a scale that all registries share, so it also grows
 * after a registry has lost `last`, or was replaced by another one. Store it with the acquisition, in one atomic step.
 *
 * @param timeMs milliseconds since 1970; return them with the token, see `Taken.timeMs`
 * @param last the stored token of the key. Default: none
 */
export function nextToken(timeMs: number, last = 0): number {
  const byClock = Math.floor(timeMs / STEP_MS) - OFFSET;
  return Math.max(byClock < LAST_BY_CLOCK ? byClock : 0, last + 1);
}

/**
 * Milliseconds until the clock alone gives a higher token. At most two steps: that lets the clock catch up with a busy
 * key, and a wrong clock blocks no owner.
 */
export function timeToPass(token: number, timeMs: number): number {
  return Math.min((token + 1 + OFFSET) * STEP_MS - timeMs, 2 * STEP_MS);
}
