import { isDiscoveryError } from "../contract/discovery-error.js";

/** What the error of a request says about its records. `defineStore` wraps an error that has no code. */
export function blameOf(error: unknown): { readonly isRejected: boolean; readonly locked: readonly unknown[] } {
  const { isRejected, locked } = { ...Object(Object(error).cause), ...Object(error) } as Record<string, unknown>;
  return { isRejected: isRejected === true, locked: Array.isArray(locked) ? locked : [] };
}

/** Whether a request has changed nothing, because the database takes no writes. */
export function isReadOnly(error: unknown): boolean {
  return (Object(error).isReadOnly ?? Object(Object(error).cause).isReadOnly) === true;
}

/** Whether a store has failed as a whole, in a way that can soon pass: an election, a restart, new credentials. */
export function isInterruption(error: unknown): boolean {
  const { isRejected, locked } = blameOf(error);
  const isPassing = isDiscoveryError(error) && ["UNAVAILABLE", "TIMED_OUT", "UNAUTHENTICATED"].includes(error.code);
  return isPassing && !isRejected && locked.length === 0;
}
