import { isDiscoveryError } from "@rollcall/core";
import { blameOf, isInterruption, isReadOnly } from "@rollcall/core/internal";
import type { RecordId } from "@rollcall/core/store";
import { WrongStoreError } from "./identity/identified-store.js";
import { nameOf } from "./identity/record-names.js";

/**
 * What becomes of the loads or writes of a failed request to the store: which of them fail, and which are sent again.
 */
export interface Verdict<Entry> {
  readonly failed: readonly Entry[];
  /** The entries to send again, with one list for each new request. */
  readonly again: readonly (readonly Entry[])[];
  /**
   * Whether the records of the request have caused the failure, because they are locked or were rejected. The store has
   * changed nothing then, so the writes of this attempt are certainly not stored.
   */
  readonly areToBlame: boolean;
  /**
   * Whether the request has timed out while other requests succeeded, so that it was slow and the store is not down.
   */
  readonly isSlow: boolean;
}

/**
 * Decides which entries of a failed request fail and which are sent again, like {@link judge}. It finds out by itself
 * whether the store works, for which it needs the time at which the request began.
 */
export type Judge = <Entry>(
  error: unknown,
  entries: readonly Entry[],
  idOf: (entry: Entry) => RecordId,
  begunAt: number,
) => Promise<Verdict<Entry>>;

/**
 * Decides which entries of a failed request fail and which are sent again, so that one bad record does not fail the
 * others. Repeating a write is safe whatever the error, because its version lets the store apply it only once.
 *
 * @param works whether the store works apart from this request
 */
export async function judge<Entry>(
  error: unknown,
  entries: readonly Entry[],
  idOf: (entry: Entry) => RecordId,
  works: () => boolean | Promise<boolean>,
): Promise<Verdict<Entry>> {
  const { isRejected, locked } = blameOf(error);
  const names = new Set(locked.map((id) => nameOf(Object(id))));
  const isLocked = (entry: Entry) => names.has(nameOf(idOf(entry)));
  const verdict = { failed: entries, again: [], areToBlame: isRejected, isSlow: false };
  if (entries.some(isLocked)) {
    const free = entries.filter((entry) => !isLocked(entry));
    return { ...verdict, failed: entries.filter(isLocked), again: free.length > 0 ? [free] : [], areToBlame: true };
  }
  if (isTimeout(error)) return { ...verdict, isSlow: await works() };
  if (entries.length === 1 || !(verdict.areToBlame || (await works()))) return verdict;
  const half = entries.length >> 1;
  return { ...verdict, failed: [], again: [entries.slice(0, half), entries.slice(half)] };
}

export function isTimeout(error: unknown): boolean {
  return isDiscoveryError(error) && error.code === "TIMED_OUT";
}

/** Whether an error of the store may pass soon, so that the request is worth repeating while its call waits. */
export function isTransient(error: unknown): boolean {
  // Treat it as an outage if the database has locked the record of the store's identity, or of a node's tenure. All
  // loads need these records, whatever their key.
  if (blameOf(error).locked.some((id) => /\/(~identity$|\$\/tenures$)/.test(Object(id).collection))) return true;
  return (isInterruption(error) || isReadOnly(error)) && !(error instanceof WrongStoreError);
}
