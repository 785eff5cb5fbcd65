import type { DiscoveryError } from "../contract/discovery-error.js";
import { type OptionRules, optionRule } from "../options/options.js";
import type { Clock } from "../runtime/clock.js";
import { callSafely } from "../runtime/detached.js";
import { emitWarning } from "../runtime/stderr.js";
import { describeThrown } from "../text/describe.js";
import { DEFAULT_GRACE_MS } from "./doubted-losses.js";
import { PREFER_RULES, type PreferOptions } from "./prefer.js";

/** What a balancer and the resolver for gRPC share. */
export interface ClientOptions extends PreferOptions {
  /**
   * Milliseconds that calls wait for the first listing, or for a silent source of a combinator that lists no ready
   * instance. Then they use an earlier listing, or fail until a listing arrives. Default: 5,000.
   */
  readonly timeoutMs?: number | undefined;
  /** Milliseconds for which instances are kept if most of them vanish together. 0 keeps none. Default: 30,000. */
  readonly graceMs?: number | undefined;
  /**
   * Called once for each outage of a registry, each doubted loss and each malformed record, and at most once a minute
   * for an ejected or throttled instance. Default: `process.emitWarning`.
   */
  readonly report?: ((problem: DiscoveryError) => void) | undefined;
  /** For tests. */
  readonly clock?: Clock | undefined;
}

export const CLIENT_DEFAULTS = Object.freeze({ timeoutMs: 5_000, graceMs: DEFAULT_GRACE_MS, minReady: 1 });

export const CLIENT_RULES: OptionRules<ClientOptions> = {
  ...PREFER_RULES,
  timeoutMs: optionRule.between(1, 3_600_000),
  graceMs: optionRule.atLeast(0),
  report: optionRule.callable,
  clock: optionRule.anything,
};

/** Passes problems to `report`, or else emits process warnings. An error of `report` is a warning and stops nothing. */
export function reporter(owner: string, report: ClientOptions["report"]): (problem: DiscoveryError) => void {
  const warn = (message: string) => emitWarning(`${owner}: ${message}`);
  if (report === undefined) return ({ code, message }) => warn(`${code}: ${message.replace(`${owner}: `, "")}`);
  return (problem) =>
    callSafely(
      () => report(problem),
      (error) => warn(`report failed: ${describeThrown(error)}`),
    );
}
