import type { Outcome } from "./choice/health.js";

/** All copies of this package share it, because an interceptor and its balancer can come from two. */
const IS_VERDICT = Symbol.for("@rollcall/core.isVerdict");

/**
 * What a failed attempt says about its instance. The function of a `call` throws it if it knows that exactly, as the
 * interceptor does. For any other error, the balancer has to guess.
 */
export class Verdict {
  readonly [IS_VERDICT] = true;
  readonly outcome: Outcome;
  /** For the report of an ejection: a code or a status. Never a message, which can have a secret. */
  readonly reason: string | undefined;
  /** Whether nothing was sent, and the call may go to another instance. */
  readonly mayRepeat: boolean;

  constructor(outcome: Outcome, reason?: string, mayRepeat = false) {
    this.outcome = outcome;
    this.reason = reason;
    this.mayRepeat = mayRepeat;
  }
}

export function isVerdict(thrown: unknown): thrown is Verdict {
  return IS_VERDICT in Object(thrown);
}

/** The errors that have a name in place of a code: that of `AbortSignal.timeout`, and undici's for a malformed response. */
const NAMES: readonly unknown[] = ["TimeoutError", "HTTPParserError"];

/** The code of an error or of its cause, as `fetch` wraps it. */
export function reasonOf(error: unknown): string | undefined {
  const { cause, code, name } = Object(error);
  const codes = [NAMES.includes(name) ? name : code, Object(cause).code];
  return codes.find((each) => typeof each === "string" && /^\w{1,64}$/.test(each));
}
