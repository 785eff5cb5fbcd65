import type { RecordId } from "@rollcall/core/store";

/** For maps. */
export function nameOf({ collection, key }: RecordId): string {
  return `${collection} ${key}`;
}

/** Without further members, which a store may not expect. */
export const idOf = ({ collection, key }: RecordId): RecordId => ({ collection, key });

/** Whether a record is a tenure, a lock or the identity of the store. */
export const isInternal = ({ collection }: RecordId): boolean =>
  collection.endsWith("/~identity") || collection.includes("/$/");
