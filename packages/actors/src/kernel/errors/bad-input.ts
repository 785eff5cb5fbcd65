import { ActorError, isActorError } from "./actor-error.js";

/**
 * Marks the error for a name, a key or a value that Rollcall will refuse however often it is passed. A send whose
 * receiver throws such an error is not repeated, because it would block the later sends of other users for good.
 *
 * The code of an error does not tell that: a missing `host()` is `INVALID_OPTION`, too, and a full queue is `TOO_LARGE`.
 * The mark is an enumerable field, so that it crosses nodes with the other fields of the error.
 */
export function badInput<Refused extends ActorError>(error: Refused): Refused {
  return Object.assign(error, { isBadInput: true });
}

/** The error `INVALID_OPTION`, marked as {@link badInput}. */
export function invalidInput(message: string): ActorError {
  return badInput(new ActorError("INVALID_OPTION", message));
}

/** Whether an error is {@link badInput}, or has a code that always is. Also if another actor has passed the error on. */
export function isBadInput(thrown: unknown): boolean {
  if (!isActorError(thrown)) return false;
  const { code, name } = thrown.remote ?? thrown;
  const fields: object = thrown.remote?.fields ?? thrown;
  return name === "ActorError" && (code === "NOT_SENDABLE" || code === "INVALID_ID" || "isBadInput" in fields);
}
