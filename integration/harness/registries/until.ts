import { setTimeout as pause } from "node:timers/promises";
import { WaitTimeoutError } from "../timeouts.ts";

/** The interval between checks, in milliseconds. */
const LOOK_AGAIN_MS = 20;

/** The numbers of registered instances. */
export type Numbers = readonly number[];

export const numbersTo = (last: number): Numbers => Array.from({ length: last }, (_, index) => index + 1);
export const idOf = (number: number): string => `node-${number}`;

/**
 * Polls until a condition holds. Unlike vitest's `expect.poll`, it works in concurrent tests.
 *
 * @throws WaitTimeoutError after the time-out
 */
export async function until(
  holds: () => boolean | Promise<boolean>,
  what: () => string,
  withinMs: number,
): Promise<void> {
  const giveUpAt = performance.now() + withinMs;
  while (!(await holds())) {
    if (performance.now() > giveUpAt) throw new WaitTimeoutError(`Timed out after ${withinMs} ms: ${what()}`);
    await pause(LOOK_AGAIN_MS);
  }
}
