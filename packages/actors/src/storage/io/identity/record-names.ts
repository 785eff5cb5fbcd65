import type { RecordId } from "@rollcall/core/store";

/** The id of a record as one string, for the keys of maps. */
export function nameOf({ collection, key }: RecordId): string {
  return `${collection} ${key}`;
}

/** Copies only the collection and the key of a record's id, because a store may not expect further members. */
export const idOf = ({ collection, key }: RecordId): RecordId => ({ collection, key });

/**
 * Whether a record is one of the small ones that Rollcall keeps for itself, and not the data of an actor: a node's
 * tenure, a lock, or the identity of the store.
 */
export const isInternal = ({ collection }: RecordId): boolean =>
  collection.endsWith("/~identity") || collection.includes("/$/");
