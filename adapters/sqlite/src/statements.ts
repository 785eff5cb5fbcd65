import {
  type ClaimRequest,
  type DueAlarm,
  type DueQuery,
  isPeeked,
  type KeysQuery,
  missingRecord,
  peekedRecord,
  type RecordId,
  type RecordWrite,
  type StoredRecord,
  type WriteResult,
} from "@rollcall/core/store";
import type { Database } from "./database.js";
import type { Step, Values } from "./thread/messages.js";

const ID = "collection = :collection AND key = :key";
const CURRENT = `${ID} AND version = :version`;
const IS_CURRENT = `EXISTS (SELECT 1 FROM rollcall_states WHERE ${CURRENT})`;
const HAS_ALARM = "EXISTS (SELECT 1 FROM rollcall_alarms a WHERE a.collection = s.collection AND a.key = s.key)";

/** Versions follow the clock. With counters, a write from before a restore could fit the version of a restored record. */
const MICROSECONDS = "CAST((julianday('now') - julianday('1970-01-01')) * 86400e6 AS INTEGER)";

const NEW_VERSION = `(SELECT max(value + 1, ${MICROSECONDS}) FROM rollcall_meta WHERE name = 'removed')`;
const EXISTS = `EXISTS (SELECT 1 FROM rollcall_states WHERE ${ID})`;
const GUARD_VERSION = "(SELECT version FROM rollcall_states WHERE collection = :guardCollection AND key = :guardKey)";

// Without its columns, ON CONFLICT would also answer a unique index of the application, by changing another record.
const CLAIM = `
  INSERT INTO rollcall_states (collection, key, version)
  SELECT :collection, :key, ${NEW_VERSION} WHERE NOT :isPeeked AND (NOT :hasGuard OR ${EXISTS})
  ON CONFLICT (collection, key) DO UPDATE SET version = max(version + 1, ${MICROSECONDS})
  RETURNING version, state`;
const UNCLAIMED = `
  SELECT ${NEW_VERSION} AS version, ${GUARD_VERSION} AS guard, (SELECT state FROM rollcall_states WHERE ${ID}) AS state
  WHERE :isPeeked OR NOT ${EXISTS}`;
const ALARMS = `SELECT name, at FROM rollcall_alarms WHERE ${ID}`;

const READ = `SELECT version, state FROM rollcall_states WHERE ${ID}`;

const idOf = ({ collection, key }: RecordId) => ({ collection, key });
const guardIdOf = (guard: RecordId | undefined) => ({
  guardCollection: guard?.collection ?? null,
  guardKey: guard?.key ?? null,
});

export async function claim(
  database: Database,
  ids: readonly RecordId[],
  request: ClaimRequest,
): Promise<StoredRecord[]> {
  const guards = ids.map((id) => request.guardOf?.(id));
  const runs = ids.map((id, at) => ({
    collection: id.collection,
    key: id.key,
    isPeeked: Number(isPeeked(id, request)),
    hasGuard: Number(guards[at] !== undefined),
  }));
  // Any other record is always claimed.
  const unsure = runs.map((run, at) =>
    run.isPeeked || run.hasGuard ? { ...idOf(run), isPeeked: run.isPeeked, ...guardIdOf(guards[at]) } : null,
  );
  const steps: Step[] = [
    [CLAIM, runs],
    [UNCLAIMED, unsure],
    [ALARMS, ids.map(idOf)],
  ];
  const [claimed = [], unclaimed = [], alarms = []] = await database.run("write", steps, request.maxBytes);
  return claimed.map(([record], at) => {
    const [found, guard] = [unclaimed[at]?.[0], guards[at]];
    if (found && runs[at]?.isPeeked) return peekedRecord(found.state as string | null);
    if (found && guard) return missingRecord(found.version as number, guard, Number(found.guard));
    return recordOf(record, alarms[at]) as StoredRecord;
  });
}

export async function read(
  database: Database,
  ids: readonly RecordId[],
  maxBytes?: number,
): Promise<(StoredRecord | null)[]> {
  const runs = ids.map(idOf);
  const steps = [READ, ALARMS].map((sql): Step => [sql, runs]);
  const [records = [], alarms = []] = await database.run("read", steps, maxBytes);
  return records.map(([record], at) => recordOf(record, alarms[at]));
}

function recordOf(record: Values | undefined, alarms: readonly Values[] = []): StoredRecord | null {
  if (record === undefined) return null;
  return {
    version: record.version as number,
    state: record.state as string | null,
    alarms: alarms.map(({ at, name }) => ({ name: name as string, at: at as number })),
  };
}

const CREATE = `
  INSERT INTO rollcall_states (collection, key, version)
  SELECT :collection, :key, :version WHERE ${GUARD_VERSION} = :guardVersion
  ON CONFLICT (collection, key) DO NOTHING`;
const SET_ALARM = `
  INSERT INTO rollcall_alarms (collection, key, name, at, shard)
  SELECT :collection, :key, :name, :at, :shard WHERE ${IS_CURRENT}
  ON CONFLICT (collection, key, name) DO UPDATE SET at = :at, shard = :shard`;
const DELETE_ALARM = `DELETE FROM rollcall_alarms WHERE ${ID} AND name = :name AND ${IS_CURRENT}`;
const WRITE = `
  UPDATE rollcall_states SET version = abs(version) + 1, state = iif(:keepsState, state, :state)
  WHERE ${CURRENT}`;
const NOTE_REMOVAL = `UPDATE rollcall_meta SET value = max(value, abs(:version) + 1) WHERE name = 'removed' AND ${IS_CURRENT}`;
const REMOVE = `
  DELETE FROM rollcall_states AS s
  WHERE ${CURRENT} AND iif(:keepsState, state, :state) IS NULL AND NOT ${HAS_ALARM}`;

/** Each statement checks the version. So those that change it come last. */
export async function commit(database: Database, writes: readonly RecordWrite[]): Promise<WriteResult[]> {
  // Until it is written, a new row has a negative version, which tells it from a row that another claim has created.
  const versionOf = ({ collection, guard, key, version }: RecordWrite) => ({
    collection,
    key,
    version: guard ? -version : version,
  });
  const created = writes.flatMap((write) =>
    write.guard ? { ...versionOf(write), ...guardIdOf(write.guard), guardVersion: write.guard.version } : [],
  );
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
  const [, , , , removals = [], written = []] = await database.run("write", [
    [CREATE, created],
    [SET_ALARM, set],
    [DELETE_ALARM, deleted],
    [NOTE_REMOVAL, last.map(versionOf)],
    [REMOVE, last.map(stateOf), "changes"],
    [WRITE, writes.map(stateOf), "changes"],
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
