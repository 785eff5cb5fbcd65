import { isDiscoveryError } from "@rollcall/core";
import type { RecordId } from "@rollcall/core/store";

/** What becomes of the entries of a request that has failed. */
export interface Verdict<Entry> {
  readonly failed: readonly Entry[];
  /** The requests to make instead. */
  readonly again: readonly (readonly Entry[])[];
  /** Whether the store has changed nothing, and the records of `failed` are the reason. */
  readonly areToBlame: boolean;
}

/** Keeps the trouble of one record from the others of its request, as far as the error of the store allows that. */
export function judge<Entry>(
  error: unknown,
  entries: readonly Entry[],
  idOf: (entry: Entry) => RecordId,
): Verdict<Entry> {
  // `defineStore` wraps an error that has no code.
  const { isRejected, locked } = { ...Object(Object(error).cause), ...Object(error) } as Record<string, unknown>;
  const names = new Set(Array.isArray(locked) ? locked.map((id) => nameOf(Object(id))) : []);
  const isLocked = (entry: Entry) => names.has(nameOf(idOf(entry)));
  if (entries.some(isLocked)) {
    const free = entries.filter((entry) => !isLocked(entry));
    return { failed: entries.filter(isLocked), again: free.length > 0 ? [free] : [], areToBlame: true };
  }
  if (isRejected !== true || entries.length === 1)
    return { failed: entries, again: [], areToBlame: isRejected === true };
  const half = entries.length >> 1;
  return { failed: [], again: [entries.slice(0, half), entries.slice(half)], areToBlame: true };
}

export function nameOf({ collection, key }: RecordId): string {
  return `${collection} ${key}`;
}

export function isTimeout(error: unknown): boolean {
  return isDiscoveryError(error) && error.code === "TIMED_OUT";
}

/** What waits behind a request that has timed out fails with it. Otherwise the waits of a stalled store would add up. */
export function takeAfter<Entry>(error: unknown, waiting: Set<Entry>): Entry[] {
  if (!isTimeout(error)) return [];
  const entries = [...waiting];
  waiting.clear();
  return entries;
}
