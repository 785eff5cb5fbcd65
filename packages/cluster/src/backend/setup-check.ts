import { sleep, systemClock } from "@rollcall/core";
import type { OpenBackend } from "@rollcall/core/backend";

/** The pause before a check is repeated because the server has not responded, in milliseconds. */
const RETRY_MS = 5_000;

/** Logs what a backend finds wrong with its options. Tries until the server responds, or the signal aborts. */
export async function checkSetup(
  open: OpenBackend,
  warn: (message: string) => void,
  signal: AbortSignal,
): Promise<void> {
  for (; open.checkSetup !== undefined && !signal.aborted; await sleep(systemClock, RETRY_MS, signal)) {
    // The other parts of the backend meet the same failure, and report it.
    const [outcome] = await Promise.allSettled([open.checkSetup(signal)]);
    if (outcome.status === "fulfilled") return outcome.value === undefined ? undefined : warn(outcome.value);
  }
}
