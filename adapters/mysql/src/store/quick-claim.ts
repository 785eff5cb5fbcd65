import { type ClaimRequest, isPeeked, missingRecord, peekedRecord, type StoredRecord } from "@rollcall/core/store";
import { IS_PRIMARY, type Session } from "../server/session.js";
import type { Tables } from "../server/tables.js";
import { BY_ID, batches, type Entry, entriesOf, labelOf, sorted } from "./batches.js";
import { takeSnapshot } from "./snapshot.js";

/**
 * Loads the records of actors in two statements, without a transaction: it reads them, and raises their versions if
 * those are still the same. A claim of locks is left to a transaction, because such claims all change one record.
 *
 * @returns the results for those entries that need no transaction
 */
export async function claimQuickly(
  session: Session,
  tables: Tables,
  entries: readonly Entry[],
  request: ClaimRequest,
): Promise<Map<Entry, StoredRecord>> {
  const found = new Map<Entry, StoredRecord>();
  const peeked = entries.find(({ given }) => isPeeked(given, request));
  const guards = entriesOf(entries.flatMap((entry) => (entry !== peeked && request.guardOf?.(entry.given)) || []));
  if (peeked === undefined && guards.length === 0) return found;

  const distinct = [...new Map([...entries, ...guards].map((entry) => [entry.label, entry])).values()];
  const { isWhole, now, records } = await takeSnapshot(session, tables, distinct, request.maxBytes, peeked);
  // The server is a replica, which the transaction reports.
  if (now === undefined) return found;
  for (const entry of entries) {
    const guard = records.has(entry.label) ? undefined : request.guardOf?.(entry.given);
    if (entry === peeked) found.set(entry, peekedRecord(records.get(entry.label)?.state ?? null));
    else if (guard) {
      const guardVersion = records.get(labelOf([guard.collection, guard.key]))?.version ?? 0;
      found.set(entry, missingRecord(now, guard, guardVersion));
    }
  }

  const rest = sorted(entries.filter((entry) => !found.has(entry)));
  if (!isWhole || rest.some(({ label }) => !records.has(label))) return found;
  const recordOf = ({ label }: Entry) => records.get(label) as StoredRecord;
  const rows = rest.map((entry) => [...entry.id, String(recordOf(entry).version)]);
  let changed = 0;
  for (const { sql, values } of batches(
    rows,
    "(collection = ? AND `key` = ? AND version = CAST(? AS SIGNED))",
    " OR ",
  )) {
    const update = `UPDATE ${tables.names[1]} ${BY_ID} SET version = GREATEST(version + 1, CAST(? AS SIGNED))`;
    changed += await session.change(`${update} WHERE (${sql}) AND ${IS_PRIMARY}`, [String(now), ...values]);
  }
  if (changed < rest.length) return found;
  for (const entry of rest) {
    const record = recordOf(entry);
    found.set(entry, { ...record, version: Math.max(record.version + 1, now) });
  }
  return found;
}
