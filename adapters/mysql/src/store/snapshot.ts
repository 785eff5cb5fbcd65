import type { StoredAlarm, StoredRecord } from "@rollcall/core/store";
import { IS_PRIMARY, type Session } from "../server/session.js";
import { MICROSECONDS, type Tables } from "../server/tables.js";
import { BY_ID, conditions, type Entry, labelOf } from "./batches.js";

/** With so many alarms in one statement, a snapshot counts as too large. */
const MANY_ALARMS = 2_048;
/** The kinds of rows in the result. */
const [STATE, ALARM, CLOCK] = [0, 1, 2];

export interface Snapshot {
  /** The records that exist, by label. */
  readonly records: ReadonlyMap<string, StoredRecord>;
  /** False if the records may exceed `maxBytes`. Only their versions and the peeked state can be used then. */
  readonly isWhole: boolean;
  /** The server's clock at the last statement, in microseconds. Undefined if the server is a replica. */
  readonly now: number | undefined;
}

/** Reads records without locking them. One statement reads a record and its alarms, so they are of the same moment. */
export async function takeSnapshot(
  session: Session,
  { names: [alarmTable, stateTable] }: Tables,
  entries: readonly Entry[],
  maxBytes = Infinity,
  peeked?: Entry,
): Promise<Snapshot> {
  const records = new Map<string, StoredRecord>();
  const alarms = new Map(entries.map(({ label }): [string, StoredAlarm[]] => [label, []]));
  const share = Math.min(Math.floor(maxBytes / entries.length), 2 ** 32);
  const isBounded = maxBytes < Infinity;
  const clocks: number[] = [];
  let isWhole = true;
  let bytes = 0;
  for (const { sql, values } of conditions(entries)) {
    const state = "IF(LENGTH(state) <= ? OR collection = ? AND `key` = ?, state, NULL)";
    const select = `SELECT collection, \`key\`, ${STATE}, version, ${state}, LENGTH(state)
        FROM ${stateTable} ${BY_ID} WHERE ${sql}
      UNION ALL (SELECT collection, \`key\`, ${ALARM}, at, name, LENGTH(name)
        FROM ${alarmTable} ${BY_ID} WHERE ${sql} ${isBounded ? `LIMIT ${MANY_ALARMS}` : ""})
      UNION ALL SELECT NULL, NULL, ${CLOCK}, IF(${IS_PRIMARY}, ${MICROSECONDS}, 0), NULL, 0`;
    const rows = await session.rows(select, [share, ...(peeked?.id ?? ["", ""]), ...values, ...values]);
    if (isBounded && rows.length >= MANY_ALARMS) isWhole = false;
    for (const row of rows) {
      const [, , kind, number, text, length] = row;
      const own = alarms.get(labelOf(row)) ?? [];
      bytes += Number(length);
      if (Number(length) > share || bytes > maxBytes) isWhole = false;
      if (Number(kind) === CLOCK) clocks.push(Number(number));
      else if (Number(kind) === ALARM) own.push({ name: String(text), at: Number(number) });
      else
        records.set(labelOf(row), { version: Number(number), state: text === null ? null : String(text), alarms: own });
    }
  }
  return { records, isWhole, now: clocks.includes(0) ? undefined : Math.max(...clocks) };
}
