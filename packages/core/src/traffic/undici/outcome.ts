import { reasonOf } from "../verdict.js";

/**
 * How far a request has come. `dispatching` lasts until `dispatch` returns, and `connecting` until undici calls
 * `onRequestStart`.
 */
export type Phase = "dispatching" | "connecting" | "sending" | "responding";

/** An error of an attempt, and what is known around it. */
export interface Failure {
  readonly error: unknown;
  readonly phase: Phase;
  /** Whether it is the error of a failed connection to this instance. */
  readonly isOfConnect: boolean;
  /** Whether the caller's handler or the body of the request has raised it. */
  readonly isOfCaller: boolean;
  readonly hasAborted: boolean;
  /** Whether the caller was not reading the response. */
  readonly isPaused: boolean;
}

/** The codes with which undici refuses what the caller has done, or reports a body that the caller has destroyed. */
const MISTAKES: ReadonlySet<unknown> = new Set([
  "ERR_STREAM_PREMATURE_CLOSE",
  "UND_ERR_ABORTED",
  "UND_ERR_CLOSED",
  "UND_ERR_DESTROYED",
  "UND_ERR_INVALID_ARG",
  "UND_ERR_REQ_CONTENT_LENGTH_MISMATCH",
]);

/** Decides what an error says about the instance. Only `unreachable` shows that nothing was sent. Undefined is no verdict. */
export function outcomeOf({
  error,
  hasAborted,
  isOfCaller,
  isOfConnect,
  isPaused,
  phase,
}: Failure): "ok" | "failed" | "unreachable" | undefined {
  const reason = reasonOf(error);
  if (hasAborted) {
    // Only a timeout blames the instance, and only while the caller waits for it. The second code is that of axios.
    if (!isPaused && phase !== "dispatching" && (reason === "TimeoutError" || reason === "ETIMEDOUT")) return "failed";
    return phase === "responding" ? "ok" : undefined;
  }
  // A missing `onRequestStart` proves nothing, because an interceptor of the agent can hold it back.
  if (isOfConnect && (phase === "dispatching" || phase === "connecting")) return "unreachable";
  // Sockets, TLS and undici give their errors a code. An error without one comes from the program.
  return phase === "dispatching" || isOfCaller || reason === undefined || MISTAKES.has(reason) ? undefined : "failed";
}
