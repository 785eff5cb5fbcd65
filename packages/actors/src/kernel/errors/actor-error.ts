/** Why a call or an actor failed. Codes are stable, messages can change. */
export const ACTOR_ERROR_CODES = Object.freeze({
  TIMED_OUT: "no response came within the time limit of the call; the actor may still have handled it",
  NODE_DOWN: "the node of the actor has left the cluster; it may have handled calls that were in flight",
  UNKNOWN_ACTOR: "the node runs no actor of that name: the actor has stopped, or never existed",
  UNKNOWN_METHOD: "the actor has no distributed method of that name",
  ACTOR_STOPPED: "the actor stopped before it handled the call",
  MAILBOX_FULL: "the calls that wait for the actor are too many, are too large, or would take too long",
  TOO_MANY_CALLS: "too many calls to one node are in flight",
  CONGESTED: "too much data waits to be sent to the node",
  NOT_SENDABLE: "an argument or a result cannot be sent; the message says why",
  TOO_LARGE:
    "the arguments, the result or the context of a call, or a message, are too large; the message names the limit",
  UNDECODABLE: "the receiving node could not decode the message; the error message says why",
  INVALID_ARGUMENTS: "the arguments do not match the schemas of the method; the message says why",
  REMOTE_ERROR: "the method threw an error whose class is not in settings.actors.types; error.remote describes it",
  SHUT_DOWN: "the system is shutting down, or has shut down",
  INVALID_OPTION: "an option or a reference is invalid; the message names it",
  INVALID_ACTOR: "a class cannot be used as an actor; the message says why",
  NAME_TAKEN: "an actor of that name already runs on this node",
  INVALID_ID: "the string is not the id of an actor of this system",
  NO_FENCE: "the actor has no fencing token; the message says why",
  STORE_UNAVAILABLE: "the store of the actor does not respond, or is too slow; the method has not begun",
  NOT_CONFIRMED: "the store did not confirm a commit of the actor; its writes may be stored or not",
  NOT_LOCAL: "the operation works only on the node of the actor",
} as const);

export type ActorErrorCode = keyof typeof ACTOR_ERROR_CODES;

/**
 * An error that was thrown on another node.
 *
 * The caller gets it in a `REMOTE_ERROR`, also if the method has passed on the error of an inner call, such as a
 * timeout. An error without a message gets a description, such as the inner errors of an `AggregateError` or the fields
 * of a plain object.
 *
 * The `cause` of the caller's error describes up to five nested causes. Each is an `Error` with its name, its `code`
 * and the first 2,000 characters of its message, without the credentials that Rollcall recognises. An error that was
 * stored for an idempotency key or a send has no causes.
 */
export interface RemoteFailure {
  readonly name: string;
  readonly message: string;
  /** Present only if that node sets `settings.actors.exposeStacks`. */
  readonly stack: string | undefined;
  /** The `code` of the error, if it is a string or a number: `ECONNREFUSED`, `404`. */
  readonly code?: string | number | undefined;
  /**
   * The own fields of the error that are plain data, such as `status`, up to 16 kB in all. A field is left out if it
   * has more than four levels of arrays and objects, or a key called `__proto__`. Missing if there are none.
   */
  readonly fields?: Readonly<Record<string, unknown>> | undefined;
}

/** The call that failed. */
export interface ActorErrorDetails {
  /** The id of the actor. */
  readonly actor?: string | undefined;
  readonly method?: string | undefined;
  readonly remote?: RemoteFailure | undefined;
  readonly cause?: unknown;
}

const MARK = Symbol.for("@rollcall/cluster.ActorError");

/**
 * The error that calls and actors fail with. Recognise it with {@link isActorError}, not `instanceof`.
 *
 * Its stack lists the functions that await the call. A function that only returns the promise, or uses `.then()`, does
 * not appear, so write `return await cart.count()`.
 */
export class ActorError extends Error {
  override readonly name = "ActorError";
  readonly code: ActorErrorCode;
  readonly actor: string | undefined;
  readonly method: string | undefined;
  /** The error that the method threw. Set with `REMOTE_ERROR`. */
  readonly remote: RemoteFailure | undefined;

  /** @param message what happened, where, and what to try */
  constructor(code: ActorErrorCode, message: string, details: ActorErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.code = code;
    this.actor = details.actor;
    this.method = details.method;
    this.remote = details.remote;
    Object.defineProperty(this, MARK, { value: true });
  }
}

/** Whether a value is an `ActorError`. Also recognises errors of another copy of this package. */
export function isActorError(value: unknown): value is ActorError {
  try {
    return typeof value === "object" && value !== null && (value as Record<symbol, unknown>)[MARK] === true;
  } catch {
    // A method can throw a proxy that cannot be read.
    return false;
  }
}

/** Codes that only a call can fail with whose method has not begun. */
const REFUSED: ReadonlySet<ActorErrorCode> = new Set([
  "UNKNOWN_ACTOR",
  "UNKNOWN_METHOD",
  "ACTOR_STOPPED",
  "MAILBOX_FULL",
  "TOO_MANY_CALLS",
  "CONGESTED",
  "INVALID_ARGUMENTS",
  "STORE_UNAVAILABLE",
]);

const UNWRITTEN = Symbol.for("@rollcall/cluster.unwrittenCall");
/** Overrides what the code of an error says about its call. */
const MAY_HAVE_RUN = Symbol.for("@rollcall/cluster.mayHaveRun");

/**
 * Returns true if the method of a failed call has certainly not begun and never will. You can then repeat the call
 * without the risk that it takes effect twice. Returns false for an error that the method threw, and whenever the
 * outcome is unknown. The result does not say whether another attempt can succeed.
 *
 * The result is also false for an error that a method passes on from a call of its own, whatever its code, for the
 * reason of an abort, and for a stream that was opened. To repeat such calls safely, use an `idempotencyKey`. An actor
 * without a store has to recognise a repetition by itself, for example by an id in the arguments.
 */
export function isSafeToRepeat(error: unknown): boolean {
  if (!isActorError(error)) return false;
  return MAY_HAVE_RUN in error ? error[MAY_HAVE_RUN] === false : REFUSED.has(error.code) || isUnwritten(error);
}

/** Marks the error of a call whose method has not begun, if its code does not say so. */
export function notBegun(error: ActorError): ActorError {
  return Object.defineProperty(error, MAY_HAVE_RUN, { value: false, configurable: true });
}

/** Marks an error that a method or a stream passes on from a call of its own, or that aborts another call. */
export function begun<Thrown>(error: Thrown): Thrown {
  if (isActorError(error)) Reflect.defineProperty(error, MAY_HAVE_RUN, { value: true });
  return error;
}

/** Whether {@link begun} has marked an error. */
export function isPassedOn(error: ActorError): boolean {
  return Reflect.get(error, MAY_HAVE_RUN) === true;
}

/** Marks the error of a call that was never written to a connection, so that it can be repeated. */
export function unwritten(error: ActorError): ActorError {
  return Object.defineProperty(error, UNWRITTEN, { value: true });
}

export function isUnwritten(error: ActorError): boolean {
  return UNWRITTEN in error;
}

/**
 * An error of the runtime itself, which keeps its code when it crosses nodes. An ActorError that a method throws does
 * not: if a call inside the method timed out, the outer call has failed, not timed out.
 */
export class Refusal extends ActorError {
  /** Never throws, as the usual check does for a revoked proxy. It is applied to whatever a method has thrown. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return isActorError(value) && Object.prototype.isPrototypeOf.call(Refusal.prototype, value);
  }
}

/** Whether the runtime has failed a call or a hook because of a store. */
export function isStoreRefusal(error: unknown): error is Refusal {
  return error instanceof Refusal && (error.code === "STORE_UNAVAILABLE" || error.code === "NOT_CONFIRMED");
}

/**
 * Whether the method of a failed call had committed before it threw or was interrupted. Its writes up to that commit
 * are stored, and are not undone. Such an error also has the property `hasCommitted`.
 */
export function hasCommitted(error: unknown): boolean {
  try {
    return Object(error).hasCommitted === true;
  } catch {
    // A method can throw a proxy that cannot be read.
    return false;
  }
}

/** Marks an error for {@link hasCommitted}. The property is enumerable, so that logs show it and it crosses nodes. */
export function committed<Thrown>(error: Thrown): Thrown {
  try {
    Object.assign(Object(error), { hasCommitted: true });
  } catch {
    // A frozen error still has to reach its caller.
  }
  return error;
}
