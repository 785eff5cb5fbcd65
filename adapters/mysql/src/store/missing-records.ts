/** Records that a claim leaves missing, and that their first write creates. */

import {
  type ClaimRequest,
  isPeeked,
  missingRecord,
  peekedRecord,
  type RecordWrite,
  type StoredRecord,
} from "@rollcall/core/store";
import { IS_PRIMARY, type Row, type Session } from "../server/session.js";
import { MICROSECONDS } from "../server/tables.js";
import { BY_ID, batches, conditions, type Entry, entriesOf, labelOf } from "./batches.js";

/** The first comment is for MariaDB, and the second for MySQL. */
const SHARED = "/*M! LOCK IN SHARE MODE */ /*!80000 FOR SHARE */ SKIP LOCKED";

/** The results for those entries of a claim that need no write. */
export async function findUnclaimed(
  session: Session,
  states: string,
  entries: readonly Entry[],
  request: ClaimRequest,
): Promise<Map<Entry, StoredRecord>> {
  const peeked = entries.find(({ given }) => isPeeked(given, request));
  const guards = new Map(
    entries.flatMap((entry) => {
      const guard = entry === peeked ? undefined : request.guardOf?.(entry.given);
      return guard ? [[entry, entriesOf([guard])[0] as Entry]] : [];
    }),
  );
  const rows = new Map<string, Row>();
  let now = 0;
  for (const { sql, values } of conditions([...(peeked ? [peeked] : []), ...guards.keys(), ...guards.values()])) {
    const select = `SELECT collection, \`key\`, version, IF(collection = ? AND \`key\` = ?, state, NULL)
      FROM ${states} ${BY_ID} WHERE ${sql} UNION ALL SELECT NULL, NULL, IF(${IS_PRIMARY}, ${MICROSECONDS}, 0), NULL`;
    for (const row of await session.rows(select, [...(peeked?.id ?? ["", ""]), ...values])) {
      if (row[0] === null) now = Number(row[2]);
      else rows.set(labelOf(row), row);
    }
    // The server is a replica, which the claim of all entries reports.
    if (now === 0) return new Map();
  }
  const found = new Map<Entry, StoredRecord>();
  if (peeked) found.set(peeked, peekedRecord(rows.get(peeked.label)?.[3]?.toString() ?? null));
  for (const [entry, { given, label }] of guards) {
    if (!rows.has(entry.label)) found.set(entry, missingRecord(now, given, Number(rows.get(label)?.[2] ?? 0)));
  }
  return found;
}

/** The version that the row of a write needs. That of a new row is negative, which tells it from the row of another claim. */
export const neededVersion = ({ guard, version }: RecordWrite): number => (guard ? -version : version);

/** In a transaction, creates empty rows for the writes whose guards are unchanged. A claim of those guards has to wait. */
export async function createRows(
  session: Session,
  states: string,
  entries: readonly Entry<RecordWrite>[],
): Promise<void> {
  const versions = new Map<string, number>();
  for (const { sql, values } of conditions(entriesOf(entries.flatMap(({ given }) => given.guard ?? [])))) {
    const select = `SELECT collection, \`key\`, version FROM ${states} ${BY_ID} WHERE (${sql}) AND ${IS_PRIMARY} ${SHARED}`;
    for (const row of await session.rows(select, values)) versions.set(labelOf(row), Number(row[2]));
  }
  const rows = entries
    .filter(({ given: { guard } }) => guard && versions.get(labelOf([guard.collection, guard.key])) === guard.version)
    .map(({ given, id }) => [...id, neededVersion(given)]);
  for (const { sql, values } of batches(rows, "(?, ?, ?)", ",")) {
    const insert = `INSERT INTO ${states} (collection, \`key\`, version) VALUES ${sql}`;
    await session.change(`${insert} ON DUPLICATE KEY UPDATE version = version`, values);
  }
}
