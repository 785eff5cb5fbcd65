import { checkValues, type ExponentialBackoffOptions, type OptionRules, optionRule } from "@rollcall/core/internal";
import type { JoinLogger } from "./collaborators.js";
import { JoinError } from "./join-error.js";
import { PERMANENT_REJECTIONS } from "./rejection-pace.js";

/** Limits of a scheduler. {@link JOIN_DEFAULTS} has the defaults. */
export interface JoinLimits {
  /**
   * Maximum number of attempts at the same time, including explicit requests. 1 to 1000. More attempts find a live
   * peer sooner if most listed endpoints are dead. After the first success the others are of no use, because gossip
   * reports the remaining members.
   */
  readonly maxConcurrentJoins: number;
  /**
   * Maximum number of endpoints that are tracked. Further ones in a listing are left out at random, counted and
   * logged.
   */
  readonly maxEndpoints: number;
  /**
   * Delay in milliseconds that gives a new node time to join by itself before members dial it. On average two members
   * dial it within this time, for any size of the cluster. After a partition, an isolated node or group waits at most
   * this time multiplied by log2 of the number of members. With 0, all members dial at once. See
   * {@link spreadDelayMs}.
   */
  readonly spreadMs: number;
  /**
   * Minimum time in milliseconds between two reactions to membership changes. The first change has no delay. A higher
   * value delays the next attempt after a member was removed.
   */
  readonly coalesceMs: number;
  /** Time in milliseconds until a policy that chose no candidate is called again. */
  readonly policyRetryMs: number;
  /** Rejection codes that are retried with the permanent backoff. */
  readonly permanentCodes: readonly string[];
}

/** The limits and the options of both backoffs. */
export interface JoinDefaults extends JoinLimits {
  /**
   * Backoff between attempts. It starts at 10 ms, because in a cold start the peer usually listens a moment later. It
   * grows to 3 s, and to 30 s after 32 failures. Attempts continue while the endpoint is listed.
   */
  readonly backoff: ExponentialBackoffOptions;
  /** Backoff after a permanent rejection: always 30 s. */
  readonly permanentBackoff: ExponentialBackoffOptions;
}

/** The defaults. */
export const JOIN_DEFAULTS: JoinDefaults = Object.freeze({
  maxConcurrentJoins: 3,
  maxEndpoints: 10_000,
  spreadMs: 2000,
  coalesceMs: 50,
  policyRetryMs: 1000,
  permanentCodes: PERMANENT_REJECTIONS,
  backoff: Object.freeze({ initialMs: 10, factor: 2, maxMs: 3000, settleAfter: 32, settledMs: 30_000 }),
  permanentBackoff: Object.freeze({ initialMs: 30_000, factor: 1, maxMs: 30_000 }),
});

/** The default logger, which logs nothing. */
export const quietJoinLogger: JoinLogger = Object.freeze({ debug: () => {}, info: () => {}, warn: () => {} });

/** Limits as a caller can write them. */
export type JoinLimitOptions = { readonly [Name in keyof JoinLimits]?: JoinLimits[Name] | undefined };

const MILLISECONDS = optionRule.between(0, Number.MAX_VALUE, "a number of milliseconds");

const RULES: OptionRules<JoinLimits> = {
  maxConcurrentJoins: optionRule.whole(1, 1000),
  maxEndpoints: optionRule.whole(1, Number.MAX_SAFE_INTEGER),
  spreadMs: MILLISECONDS,
  coalesceMs: MILLISECONDS,
  policyRetryMs: MILLISECONDS,
  permanentCodes: { what: "an array of codes", holds: Array.isArray },
};

/**
 * Completes the limits with the defaults and checks them.
 *
 * @throws JoinError `INVALID_OPTION`, which names the option
 */
export function resolveLimits(options: JoinLimitOptions): JoinLimits {
  const names = Object.keys(RULES) as (keyof JoinLimits)[];
  const all = names.map((name) => [name, options[name] ?? JOIN_DEFAULTS[name]]);
  const limits: JoinLimits = Object.fromEntries(all);
  checkValues(limits, RULES, invalidOption);
  return Object.freeze({ ...limits, permanentCodes: Object.freeze([...limits.permanentCodes]) });
}

export function invalidOption(name: string, expected: string, shown: string): JoinError {
  return new JoinError("INVALID_OPTION", `The join scheduler's ${name} must be ${expected}, not ${shown}.`);
}
