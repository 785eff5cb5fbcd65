import {
  type ClaimRequest,
  isPeeked,
  missingRecord,
  peekedRecord,
  type RecordId,
  type StoredRecord,
} from "@rollcall/core/store";
import type { Row } from "../connections/sessions.js";
import { claimQuery, loneClaimQuery, plainClaimQuery } from "./load-queries.js";
import type { Query } from "./queries.js";
import type { StoreTables } from "./tables.js";

/** A plain claim compares each record with all others, and has to fit into the buffers of its connection. */
const FEW = 16;

/** Claims records with the cheapest query that fits. Null stands for a record that the database has refused to create. */
export async function claim(
  run: (query: Query) => Promise<readonly Row[]>,
  tables: StoreTables,
  ids: readonly RecordId[],
  request: ClaimRequest,
): Promise<(StoredRecord | null)[]> {
  const claimedOf = (row: Row, id: RecordId) => {
    if (isPeeked(id, request)) return peekedRecord(row.state as string | null);
    if (row.missing === null) return recordOf(row);
    const [version, guardVersion] = String(row.missing).split(",");
    return missingRecord(Number(version), request.guardOf?.(id) as RecordId, Number(guardVersion));
  };
  const [first, second] = ids as readonly [RecordId, RecordId];
  const guard = ids.length === 2 && isPeeked(first, request) ? request.guardOf?.(second) : undefined;
  if (guard !== undefined) {
    const [row] = (await run(loneClaimQuery(tables, second, guard, first))) as [Row];
    const record = claimedOf(row, second);
    if (record !== null) return [peekedRecord(row.peeked as string | null), record];
  }
  // A node sets no size limit for its own records, which are small.
  if (ids.length > 1 && ids.length <= FEW && request.maxBytes === undefined && request.guardOf === undefined) {
    const rows = await run(plainClaimQuery(tables, ids, request));
    const records = rows.map((row, at) => claimedOf(row, ids[at] as RecordId));
    if (!records.includes(null)) return records;
  }
  let rows = await run(claimQuery(tables, ids, request));
  if (rows.some(({ skipped }) => skipped !== null))
    rows = await run(claimQuery(tables, ids, { ...request, guardOf: undefined }));
  return rows.map((row, at) => claimedOf(row, ids[at] as RecordId));
}

/** All columns are text, because the application may have replaced the parsers of `pg` for other types. */
export function recordOf({ alarms, state, version }: Row): StoredRecord | null {
  if (version === null) return null;
  return { version: Number(version), state: state as string | null, alarms: JSON.parse(String(alarms ?? "[]")) };
}
