import type {
  DueAlarm,
  DueQuery,
  KeysQuery,
  RecordId,
  RecordWrite,
  StoredRecord,
  WriteResult,
} from "@rollcall/core/store";
import type { Database } from "./database.js";
import type { Step } from "./thread/messages.js";

const ID = "collection = :collection AND key = :key";
const CURRENT = `${ID} AND version = :version`;
const IS_CURRENT = `EXISTS (SELECT 1 FROM rollcall_states WHERE ${CURRENT})`;
const HAS_ALARM = "EXISTS (SELECT 1 FROM rollcall_alarms a WHERE a.collection = s.collection AND a.key = s.key)";

/** Versions follow the clock. With counters, a write from before a restore could fit the version of a restored record. */
const MICROSECONDS = "CAST((julianday('now') - julianday('1970-01-01')) * 86400e6 AS INTEGER)";

// Without its columns, ON CONFLICT would also answer a unique index of the application, by changing another record.
const CLAIM = `
  INSERT INTO rollcall_states (collection, key, version)
  VALUES (:collection, :key, (SELECT max(value + 1, ${MICROSECONDS}) FROM rollcall_meta WHERE name = 'removed'))
  ON CONFLICT (collection, key) DO UPDATE SET version = max(version + 1, ${MICROSECONDS})
  RETURNING version, state`;
const ALARMS = `SELECT name, at FROM rollcall_alarms WHERE ${ID}`;

const READ = `SELECT version, state FROM rollcall_states WHERE ${ID}`;

export async function claim(database: Database, ids: readonly RecordId[], maxBytes?: number): Promise<StoredRecord[]> {
  return (await load(database, "write", ids, maxBytes)) as StoredRecord[];
}

export function read(
  database: Database,
  ids: readonly RecordId[],
  maxBytes?: number,
): Promise<(StoredRecord | null)[]> {
  return load(database, "read", ids, maxBytes);
}

async function load(
  database: Database,
  mode: "read" | "write",
  ids: readonly RecordId[],
  maxBytes: number | undefined,
): Promise<(StoredRecord | null)[]> {
  const runs = ids.map(({ collection, key }) => ({ collection, key }));
  const steps: Step[] = [
    [mode === "write" ? CLAIM : READ, runs],
    [ALARMS, runs],
  ];
  const [records = [], alarms = []] = await database.run(mode, steps, maxBytes);
  return records.map(([record], index) => {
    if (record === undefined) return null;
    return {
      version: record.version as number,
      state: record.state as string | null,
      alarms: (alarms[index] ?? []).map(({ at, name }) => ({ name: name as string, at: at as number })),
    };
  });
}

const SET_ALARM = `
  INSERT INTO rollcall_alarms (collection, key, name, at, shard)
  SELECT :collection, :key, :name, :at, :shard WHERE ${IS_CURRENT}
  ON CONFLICT (collection, key, name) DO UPDATE SET at = :at, shard = :shard`;
const DELETE_ALARM = `DELETE FROM rollcall_alarms WHERE ${ID} AND name = :name AND ${IS_CURRENT}`;
const WRITE = `
  UPDATE rollcall_states SET version = version + 1, state = iif(:keepsState, state, :state)
  WHERE ${CURRENT} RETURNING 1`;
const NOTE_REMOVAL = `UPDATE rollcall_meta SET value = max(value, :version + 1) WHERE name = 'removed' AND ${IS_CURRENT}`;
const REMOVE = `
  DELETE FROM rollcall_states AS s
  WHERE ${CURRENT} AND iif(:keepsState, state, :state) IS NULL AND NOT ${HAS_ALARM} RETURNING 1`;

/** Each statement checks the version. So those that change it come last. */
export async function commit(database: Database, writes: readonly RecordWrite[]): Promise<WriteResult[]> {
  const versionOf = ({ collection, key, version }: RecordWrite) => ({ collection, key, version });
  const stateOf = (write: RecordWrite) => ({
    ...versionOf(write),
    keepsState: Number(write.state === undefined),
    state: write.state ?? null,
  });
  const set = writes.flatMap((write) =>
    write.alarms.flatMap(({ at, name }) => (at === null ? [] : { ...versionOf(write), name, at, shard: write.shard })),
  );
  const deleted = writes.flatMap((write) =>
    write.alarms.flatMap(({ at, name }) => (at === null ? { ...versionOf(write), name } : [])),
  );
  const last = writes.filter(({ isLast }) => isLast);
  const [, , , removals = [], written = []] = await database.run("write", [
    [SET_ALARM, set],
    [DELETE_ALARM, deleted],
    [NOTE_REMOVAL, last.map(versionOf)],
    [REMOVE, last.map(stateOf)],
    [WRITE, writes.map(stateOf)],
  ]);
  const removed = new Set(last.filter((_, index) => removals[index]?.length));
  return writes.map((write, index) => (written[index]?.length || removed.has(write) ? "ok" : "fenced"));
}

const DUE = `
  SELECT key, at FROM rollcall_alarms INDEXED BY rollcall_alarms_due
  WHERE collection = :collection AND (at, key) > (:at, :key) AND at <= :until
    AND shard IN (SELECT value FROM json_each(:shards))
  ORDER BY at, key LIMIT :limit`;

export async function due(database: Database, query: DueQuery): Promise<DueAlarm[]> {
  const { after: { at, key } = { at: Number.MIN_SAFE_INTEGER, key: "" }, collection, limit, shards, until } = query;
  const values = { collection, at, key, until, shards: JSON.stringify(shards), limit };
  const rows = (await database.run("read", [[DUE, [values]]])).flat(2);
  return rows.map((row) => ({ key: row.key as string, at: row.at as number }));
}

const KEYS = `
  SELECT key FROM rollcall_states s
  WHERE collection = :collection AND key >= :from AND (state IS NOT NULL OR ${HAS_ALARM})
  ORDER BY key LIMIT :limit`;

export async function keys(database: Database, { collection, from, limit }: KeysQuery): Promise<string[]> {
  const rows = (await database.run("read", [[KEYS, [{ collection, from, limit }]]])).flat(2);
  return rows.map(({ key }) => key as string);
}

/** Jumps through the index from one collection to the next. `DISTINCT` may read every row. */
const COLLECTIONS = `
  WITH RECURSIVE found (name) AS (
    SELECT min(collection) FROM rollcall_states
    UNION ALL
    SELECT (SELECT min(collection) FROM rollcall_states WHERE collection > name) FROM found WHERE name IS NOT NULL
  )
  SELECT name FROM found WHERE name IS NOT NULL`;

export async function collections(database: Database): Promise<string[]> {
  const rows = (await database.run("read", [[COLLECTIONS, [{}]]])).flat(2);
  return rows.map(({ name }) => name as string);
}
