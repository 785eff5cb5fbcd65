import { setTimeout as pause } from "node:timers/promises";
import { IN_TIME_MS, WaitTimeoutError } from "./timeouts.ts";

/** The interval between checks, in milliseconds. */
const LOOK_AGAIN_MS = 20;

/**
 * Polls until a condition holds. Unlike vitest's `expect.poll`, it works in concurrent tests and outside of tests.
 *
 * @throws WaitTimeoutError with `what` after the timeout
 */
export async function until(
  holds: () => boolean | Promise<boolean>,
  what: string | (() => string),
  withinMs = IN_TIME_MS,
): Promise<void> {
  const giveUpAt = performance.now() + withinMs;
  while (!(await holds())) {
    if (performance.now() > giveUpAt) {
      throw new WaitTimeoutError(`Timed out after ${withinMs} ms: ${typeof what === "string" ? what : what()}`);
    }
    await pause(LOOK_AGAIN_MS);
  }
}
