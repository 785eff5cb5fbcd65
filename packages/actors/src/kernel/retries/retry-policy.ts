/**
 * When work that no caller waits for is tried again: alarms, sends, compensations and workers.
 *
 * Programs have bugs more often than machines crash. Stored work outlives a process that it ends, so its backoff has to
 * outlive that process too. So there is one backoff for errors, and a longer one for attempts that never ended.
 */
import type { Random } from "@rollcall/core";
import { backoffMs } from "@rollcall/core/internal";

/** The first and the longest pause after an error, and the longest pause after an interruption. In milliseconds. */
const FIRST_RETRY_MS = 1_000;
export const LAST_RETRY_MS = 60_000;
const LAST_RESTART_MS = 3_600_000;

/** What a record says about the attempts of one alarm, send or compensation. */
export interface Attempts {
  /** Number of attempts that have begun and not succeeded. */
  readonly failures: number;
  /** How many of those attempts have not ended, as far as the store knows. */
  readonly interruptions?: number;
  /** When the next attempt is due, in milliseconds since 1970. */
  readonly nextAt: number;
}

/** What has to be durable before a handler runs. It assumes a crash, because nothing can be written after one. */
export function begunAttempt(before: Attempts, now: number, random: Random): Required<Attempts> {
  const { failures, interruptions = 0 } = before;
  const nextAt = Math.ceil(now + afterInterruption(interruptions, random));
  return { failures: failures + 1, interruptions: interruptions + 1, nextAt };
}

/** The pause after a handler has thrown, in milliseconds. @param failures the number in a row, from 1 */
export function afterFailure(failures: number, firstMs = FIRST_RETRY_MS, lastMs = LAST_RETRY_MS): number {
  return backoffMs(failures - 1, firstMs, lastMs);
}

/**
 * The time from the start of an attempt to the next one if it never ends, in milliseconds. It grows fast, because the
 * handler may be what ends the process. The jitter parts that handler from the others that have run beside it.
 *
 * An attempt that throws resets this series. A missing hook, method or receiver counts as a thrown error.
 *
 * @param interruptions the number of earlier ones in a row
 */
export function afterInterruption(interruptions: number, random: Random): number {
  const jitter = interruptions === 0 ? 1 : 1 + random() / 2;
  return backoffMs(interruptions, 2_000, LAST_RESTART_MS / 1.5, 4) * jitter;
}
