import type { ClaimRequest, RecordId, RecordWrite, StoredRecord } from "./store.js";

/** Whether a claim needs only the state of this record. */
export function isPeeked({ collection, key }: RecordId, { peeked }: ClaimRequest): boolean {
  return key === peeked?.key && collection === peeked.collection;
}

/** The result of a claim for a record that it has only read. */
export function peekedRecord(state: string | null): StoredRecord {
  return { version: 0, state, alarms: [] };
}

/** The result of a claim for a record that it has left missing. */
export function missingRecord(version: number, { collection, key }: RecordId, guardVersion: number): StoredRecord {
  return { version, state: null, alarms: [], guard: { collection, key, version: guardVersion } };
}

/** Whether a write creates a record that stays. */
export function isCreation({ guard, isLast }: RecordWrite): boolean {
  return guard !== undefined && !isLast;
}
