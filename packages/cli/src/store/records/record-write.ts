import type { RecordWrite } from "@rollcall/core/store";
import { nameOf, shardOf, shardOfWorker } from "@rollcall/entities/internal";
import {
  type Change,
  ENTITY_TYPE,
  type Entry,
  isEmpty,
  isJob,
  typeIn,
  WORKER_TYPE,
  withoutPrefix,
} from "./stored-form.js";

/** The write that gives a claimed record its new contents, and deletes its other alarms. */
export function writeOf([claimed, contents]: Change): RecordWrite {
  const { collection, key, version } = claimed;
  const { alarms, state } = contents;
  const deleted = claimed.alarms.length === 0 ? [] : deletionsOf(claimed.alarms, alarms);
  const isLast = isEmpty(contents);
  const shard = shardOfEntry(isLast ? claimed : { collection, key, state, alarms });
  return { collection, key, version, state, alarms: [...alarms, ...deleted], shard, isLast };
}

function deletionsOf(before: Entry["alarms"], after: Entry["alarms"]): RecordWrite["alarms"] {
  const kept = new Set(after.map(({ name }) => name));
  return before.filter(({ name }) => !kept.has(name)).map(({ name }) => ({ name, at: null }));
}

function shardOfEntry(entry: Entry): number {
  const type = typeIn(entry.collection);
  const isWorker = WORKER_TYPE.test(type);
  if (!isWorker && (!ENTITY_TYPE.test(type) || isJob(entry))) return 0;
  const key = withoutPrefix(entry.key).replace(/\uffff[01]/g, (found) => (found === "\uffff0" ? "\0" : "\uffff"));
  try {
    return isWorker ? shardOfWorker(nameOf(typeIn(type), key)) : shardOf(nameOf(type, key));
  } catch {
    // No entity can have this key. A row that was added by hand must not prevent a restore.
    return 0;
  }
}
