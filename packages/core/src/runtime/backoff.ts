import { requireOption } from "../contract/discovery-error.js";
import { checkOptionNames } from "../options/options.js";
import type { Random } from "./random.js";

/** The delays between attempts. */
export interface Backoff {
  /**
   * @param failures number of failed attempts, from 1
   * @returns milliseconds until the next attempt
   */
  delayMs(failures: number, random: Random): number;
}

export interface ExponentialBackoffOptions {
  /** Delay after the first failure, in milliseconds. */
  readonly initialMs: number;
  /** Factor between two delays. Default: 1.5. */
  readonly factor?: number;
  /** Maximum delay in milliseconds, without jitter. */
  readonly maxMs: number;
  /** Random variation of each delay, as a fraction from 0 to 1, so that nodes do not retry in step. Default: 0.2. */
  readonly jitter?: number;
  /** Number of failures after which each delay is `settledMs`. Default: infinite. */
  readonly settleAfter?: number;
  /** Delay in milliseconds after `settleAfter` failures. Default: `maxMs`. */
  readonly settledMs?: number;
}

const OPTIONS = Object.freeze(["initialMs", "factor", "maxMs", "jitter", "settleAfter", "settledMs"] as const);

/**
 * Exponential backoff with proportional jitter, and an optional fixed delay after many failures.
 *
 * @throws DiscoveryError `INVALID_OPTION`, which names the option
 */
export function exponentialBackoff(options: ExponentialBackoffOptions): Backoff {
  checkOptionNames("exponentialBackoff", options, OPTIONS);
  const { initialMs, factor = 1.5, maxMs, jitter = 0.2, settleAfter = Infinity } = options;
  const { settledMs = maxMs } = options;
  for (const [option, value] of Object.entries({ initialMs, factor, maxMs, jitter, settledMs })) {
    requireOption("exponentialBackoff", option, value >= 0, "at least 0");
  }
  return {
    delayMs(failures, random) {
      const grown = backoffMs(failures - 1, initialMs, maxMs, factor);
      const base = failures > settleAfter ? settledMs : grown;
      return base * (1 + jitter * (2 * random() - 1));
    },
  };
}

/**
 * The delay of an exponential backoff without jitter, in milliseconds.
 *
 * @param steps how often the delay has grown, from 0
 */
export function backoffMs(steps: number, initialMs: number, maxMs = Infinity, factor = 2): number {
  // After very many steps the power is infinite, and 0 times infinity is NaN.
  return Math.min(maxMs, initialMs * factor ** steps) || 0;
}
