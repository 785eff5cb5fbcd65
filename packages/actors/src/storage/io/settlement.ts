import type { RecordWrite, StoredRecord } from "@rollcall/core/store";
import type { TakenWrite, Writer } from "./writer.js";

/**
 * Finds out whether a write with an unknown outcome was applied, after its repetition has met a version conflict (was
 * fenced). The first attempt may have caused that conflict: the record then has the next version, and the content of
 * the write.
 *
 * A write that is visible need not be durable: the database may still wait for its replicas. So an empty write follows,
 * and only its response confirms both. That write also fences another instance that has got the same version.
 *
 * @returns the write to send next. Undefined if another writer has changed the record, so that the outcome stays
 *   unknown
 */
export function settle(taken: TakenWrite, record: StoredRecord | null): TakenWrite | undefined {
  const original = taken.confirms ?? taken.write;
  if (record?.version !== taken.write.version + 1 || !isApplied(original, record, taken.writer)) return undefined;
  return {
    ...taken,
    confirms: original,
    write: { ...original, version: record.version, state: undefined, alarms: [], guard: undefined },
  };
}

function isApplied({ alarms, state }: RecordWrite, record: StoredRecord, writer: Writer): boolean {
  const stored = new Map(record.alarms.map(({ at, name }) => [name, at]));
  const hasState = state === undefined ? writer.knowsState?.(record.state) !== false : state === record.state;
  return hasState && alarms.every(({ at, name }) => (stored.get(name) ?? null) === at);
}
