import {
  type ClaimRequest,
  isPeeked,
  missingRecord,
  peekedRecord,
  type RecordId,
  type StoredRecord,
} from "@rollcall/core/store";
import type { Row } from "../connections/sessions.js";
import { claimQuery, guardedClaimQuery, loneClaimQuery, plainClaimQuery, SMALL_BYTES } from "./load-queries.js";
import type { Query } from "./queries.js";
import type { StoreTables } from "./tables.js";

/** The result of a claim in one statement has to fit into the buffers of its connection. */
const FEW = 16;

/** Null stands for a record that the database has refused to create. */
type Claim = (
  run: (query: Query) => Promise<readonly Row[]>,
  ids: readonly RecordId[],
  request: ClaimRequest,
) => Promise<(StoredRecord | null)[]>;

/** Claims records with the cheapest query that fits. */
export function claimsIn(tables: StoreTables): Claim {
  /** Whether the last load of several keys was large. The query for small keys would then be tried in vain. */
  let wasLarge = false;

  return async (run, ids, request) => {
    const claimedOf = (row: Row, id: RecordId) => {
      if (isPeeked(id, request)) return peekedRecord(row.state as string | null);
      if (row.missing === null) return recordOf(row);
      const [version, guardVersion] = String(row.missing).split(",");
      return missingRecord(Number(version), request.guardOf?.(id) as RecordId, Number(guardVersion));
    };
    const recordsOf = (rows: readonly Row[]) => rows.map((row, at) => claimedOf(row, ids[at] as RecordId));
    const areKeys = ids.every((id) => isPeeked(id, request) || request.guardOf?.(id));
    const areSeveralKeys = areKeys && ids.length > 2 && ids.length <= FEW;
    // A node sets no size limit for its own records, which are small.
    const areLocks = ids.length > 1 && ids.length <= FEW && request.maxBytes === undefined && !request.guardOf;

    const [first, second] = ids as readonly [RecordId, RecordId];
    const guard = ids.length === 2 && isPeeked(first, request) ? request.guardOf?.(second) : undefined;
    if (guard !== undefined) {
      const [row] = (await run(loneClaimQuery(tables, second, guard, first))) as [Row];
      const record = claimedOf(row, second);
      if (record !== null) return [peekedRecord(row.peeked as string | null), record];
    } else if (areLocks || (areSeveralKeys && !wasLarge)) {
      const records = recordsOf(await run((areLocks ? plainClaimQuery : guardedClaimQuery)(tables, ids, request)));
      if (!records.includes(null)) return records;
    }
    let rows = await run(claimQuery(tables, ids, request));
    if (rows.some(({ skipped }) => skipped !== null))
      rows = await run(claimQuery(tables, ids, { ...request, guardOf: undefined }));
    if (areSeveralKeys) wasLarge = rows.reduce((sum, row) => sum + bytesOf(row), 0) > SMALL_BYTES;
    return recordsOf(rows);
  };
}

function bytesOf({ alarms, state }: Row): number {
  return Buffer.byteLength(String(state ?? "")) + Buffer.byteLength(String(alarms ?? ""));
}

/** All columns are text, because the application may have replaced the parsers of `pg` for other types. */
export function recordOf({ alarms, state, version }: Row): StoredRecord | null {
  if (version === null) return null;
  return { version: Number(version), state: state as string | null, alarms: JSON.parse(String(alarms ?? "[]")) };
}
