/**
 * The SQL of a store. Each request is one message with its whole transaction, and the server sends at most a few
 * kilobytes before the commit. So a client that is paused or cut off never holds a row lock.
 */
import { hash } from "node:crypto";
import type { DueQuery, KeysQuery, RecordId, RecordWrite } from "@rollcall/core/store";
import type { StoreTables } from "./tables.js";

/** Versions follow this clock, so that they also grow after a row was deleted or restored from a backup. */
const MICROSECONDS = "(1000000 * extract(epoch FROM clock_timestamp()))::bigint";

/**
 * Joins `stored` to `given`. Without sequential scans, the only plan for `ANY` is one search in the primary key for each
 * given row, whatever the statistics say. So the rows are also locked in the given order.
 */
const SAME_ID = "stored.collection = ANY (ARRAY[given.collection]) AND stored.key = given.key";
export const BY_INDEX = "SET LOCAL enable_seqscan = off;";
/** Reads a range of an index in its order. Wrong estimates could also start the slow JIT compiler. */
const IN_ORDER = `${BY_INDEX} SET LOCAL enable_sort = off; SET LOCAL jit = off;`;
/** The application or the administrator may have turned it off. */
export const DURABLE = "SET LOCAL synchronous_commit = on;";

const PLACES = "SELECT string_agg(place::text, ',') AS places FROM written";

/** Statements for a transaction that has begun. They end it. */
export interface Query {
  readonly text: string;
  /** The number of statements after the one whose result counts. */
  readonly trailing: number;
  /** The same as one statement, for a connection that has run {@link preparation}. */
  readonly prepared?: string | undefined;
  /** The values for {@link loneWriteOf}, if that does the same. */
  readonly loneWrite?: string | undefined;
}

/** What follows the name in `PREPARE`. */
export function loneWriteOf({ states }: StoreTables): string {
  return `(text, text, bigint, text) AS UPDATE ${states} SET version = version + 1, state = $4
    WHERE collection = $1 AND key = $2 AND version = $3`;
}

/** Settings and plans for the most frequent commits, which then need neither. Not for connections that others share. */
export function preparation(tables: StoreTables): string {
  const arrays = ["text[]", "text[]", "text[]", "text[]", "bigint[]", "integer[]"];
  const update = updateOf(
    tables.states,
    arrays.map((_, at) => `$${at + 1}`),
  );
  return `${`${DURABLE} ${BY_INDEX}`.replaceAll("LOCAL", "SESSION")} SET jit = off; SET plan_cache_mode = force_generic_plan;
    SET default_transaction_isolation = 'read committed';
    PREPARE rollcall_write ${loneWriteOf(tables)};
    PREPARE rollcall_writes (${arrays}) AS WITH written AS (${update}) ${PLACES};`;
}

/** Rows: `place` in `ids`, `version`, `state`, and `alarms` as JSON or null. */
export function claimQuery({ alarms, states }: StoreTables, ids: readonly RecordId[]): Query {
  const rows = ids.map(({ collection, key }, place) => ({ collection, key, place })).sort(byId);
  const given = recordset(rows, "place text");
  // Only a second statement sees the alarms of a commit for which the first one has waited. The cursor keeps the
  // result on the server until the locks are released. After an error, the chain makes a pooler close the connection.
  const text = `${DURABLE} ${BY_INDEX} SET LOCAL jit = off;
    INSERT INTO ${states} AS stored (collection, key, version) SELECT collection, key, ${MICROSECONDS} FROM ${given}
      ON CONFLICT (collection, key) DO UPDATE SET version = greatest(stored.version + 1, excluded.version);
    DECLARE rollcall_claimed NO SCROLL CURSOR WITH HOLD FOR SELECT place, version::text, state,
      (SELECT json_agg(json_build_object('name', name, 'at', at))::text FROM ${alarms}
        WHERE collection = stored.collection AND key = stored.key) AS alarms
      FROM ${given} JOIN ${states} AS stored ON ${SAME_ID};
    COMMIT AND CHAIN; FETCH ALL rollcall_claimed; CLOSE rollcall_claimed; COMMIT`;
  return { text, trailing: 2 };
}

/**
 * One row: `places` in `writes` of those that were applied, with commas, or null. A lone write may have no row but a count,
 * which both sides handle faster.
 */
export function commitQuery(tables: StoreTables, writes: readonly RecordWrite[]): Query {
  const [first] = writes;
  if (first && writes.length === 1 && first.alarms.length === 0 && !first.isLast) return singleQuery(tables, first);
  const rows = writes
    .map(({ collection, key, state, version }, place) => ({ collection, key, version, state, place }))
    .sort(byId);
  // Columns, because both sides would spend a fifth of their time on the states as strings inside JSON.
  const columns = [
    textArray(rows.map(({ collection }) => collection)),
    textArray(rows.map(({ key }) => key)),
    textArray(rows.map(({ state }) => state ?? "")),
    `'{${rows.map(({ state }) => (state === undefined ? "keep" : state === null ? "delete" : "set"))}}'::text[]`,
    `'{${rows.map(({ version }) => integer(version))}}'::bigint[]`,
    `'{${rows.map(({ place }) => place)}}'::integer[]`,
  ];
  const steps = [`written AS (${updateOf(tables.states, columns)})`, ...alarmSteps(tables, writes)];
  const removal = removalOf(tables, writes);
  const text = `${DURABLE} ${BY_INDEX} WITH ${listOf(steps)} ${PLACES}; ${removal} COMMIT`;
  const prepared = steps.length === 1 && !removal ? `EXECUTE rollcall_writes (${listOf(columns)})` : undefined;
  return { text, trailing: removal ? 2 : 1, prepared };
}

function updateOf(states: string, columns: readonly string[]): string {
  return `UPDATE ${states} AS stored SET version = stored.version + 1,
      state = CASE change WHEN 'set' THEN given.state WHEN 'keep' THEN stored.state END
    FROM unnest(${listOf(columns)}) AS given (collection, key, state, change, version, place)
    WHERE ${SAME_ID} AND stored.version = given.version RETURNING place`;
}

/** Unlike `join`, this copies nothing until the result is used. Only one form of each query is. */
function listOf(parts: readonly string[]): string {
  return parts.reduce((all, part) => `${all}, ${part}`);
}

/** A node with little load commits its writes one by one, and planning a join would take longer than the write. */
function singleQuery({ states }: StoreTables, { collection, key, state, version }: RecordWrite): Query {
  const values = [
    constant(collection),
    constant(key),
    String(integer(version)),
    state == null ? "NULL" : constant(state),
  ];
  const text = `${DURABLE} UPDATE ${states} SET version = version + 1${state === undefined ? "" : `, state = ${values[3]}`}
    WHERE collection = ${values[0]} AND key = ${values[1]} AND version = ${values[2]}; COMMIT`;
  if (state === undefined) return { text, trailing: 1 };
  const loneWrite = listOf(values);
  return { text, trailing: 1, prepared: `EXECUTE rollcall_write (${loneWrite})`, loneWrite };
}

/** The lock on the row of a record also protects its alarms. */
function alarmSteps({ alarms: table }: StoreTables, writes: readonly RecordWrite[]): string[] {
  const changes = writes.flatMap(({ alarms, collection, key, shard }, place) =>
    alarms.map(({ at, name }) => ({ collection, key, name, at, shard, place })),
  );
  const [set, deleted] = [changes.filter(({ at }) => at !== null), changes.filter(({ at }) => at === null)];
  const columns = "name text, at bigint, shard integer, place integer";
  const isWritten = "place = ANY (ARRAY(SELECT place FROM written))";
  const steps: string[] = [];
  if (set.length > 0) {
    steps.push(`inserted AS (INSERT INTO ${table} (collection, key, name, at, shard)
      SELECT collection, key, name, at, shard FROM ${recordset(set, columns)} WHERE ${isWritten}
      ON CONFLICT (collection, key, name) DO UPDATE SET at = excluded.at, shard = excluded.shard)`);
  }
  if (deleted.length > 0) {
    steps.push(`deleted AS (DELETE FROM ${table} AS stored USING ${recordset(deleted, columns)}
      WHERE ${SAME_ID} AND stored.name = given.name AND ${isWritten})`);
  }
  return steps;
}

/** Removes rows that this transaction has written. One that is ahead of the clock stays, or its version would return. */
function removalOf({ states }: StoreTables, writes: readonly RecordWrite[]): string {
  const rows = writes.filter(({ isLast }) => isLast).map(({ collection, key }) => ({ collection, key }));
  if (rows.length === 0) return "";
  return `DELETE FROM ${states} AS stored USING ${recordset(rows)}
    WHERE ${SAME_ID} AND stored.xmin = pg_current_xact_id()::xid AND version < ${MICROSECONDS};`;
}

/** One row: `places` in `ids` of the records that another transaction has locked, with commas, or null. */
export function lockedQuery({ alarms, states }: StoreTables, ids: readonly RecordId[]): Query {
  const rows = ids.map(({ collection, key }, place) => ({ collection, key, place }));
  const hasLockedRow = (table: string) => {
    const all = `SELECT FROM ${table} WHERE collection = given.collection AND key = given.key`;
    return `(SELECT count(*) FROM (${all}) AS visible) > (SELECT count(*) FROM (${all} FOR UPDATE SKIP LOCKED) AS free)`;
  };
  const text = `${BY_INDEX} SET LOCAL jit = off; SELECT string_agg(place, ',') AS places FROM ${recordset(rows, "place text")}
    WHERE ${hasLockedRow(states)} OR ${hasLockedRow(alarms)}; COMMIT`;
  return { text, trailing: 1 };
}

/** Rows: `place` in `ids` and `state`, of the records that exist. */
export function peekQuery({ states }: StoreTables, ids: readonly RecordId[]): Query {
  const rows = ids.map(({ collection, key }, place) => ({ collection, key, place }));
  // A replica, whose states may be old, refuses the first statement.
  const text = `SET TRANSACTION READ WRITE; ${BY_INDEX} SET LOCAL jit = off;
    SELECT place, state FROM ${recordset(rows, "place text")} JOIN ${states} AS stored ON ${SAME_ID}; COMMIT`;
  return { text, trailing: 1 };
}

/** Rows: `key` and `time`. */
export function dueQuery({ alarms }: StoreTables, { after, collection, limit, shards, until }: DueQuery): Query {
  const later = after ? `AND (at, key) > (${integer(after.at)}, ${constant(after.key)})` : "";
  const text = `${IN_ORDER} SELECT key, at::text AS time FROM ${alarms}
    WHERE collection = ${constant(collection)} AND at <= ${integer(until)} ${later}
      AND shard = ANY ('{${shards.map(integer).join()}}'::integer[])
    ORDER BY at, key LIMIT ${integer(limit)}; COMMIT`;
  return { text, trailing: 1 };
}

/** Rows: `key`. */
export function keysQuery({ alarms, states }: StoreTables, { collection, from, limit }: KeysQuery): Query {
  // For `EXISTS`, the planner may read all alarms into a hash table.
  const hasAlarm = `(SELECT true FROM ${alarms} WHERE collection = stored.collection AND key = stored.key LIMIT 1)`;
  const text = `${IN_ORDER} SELECT key FROM ${states} AS stored
    WHERE collection = ${constant(collection)} AND key >= ${constant(from)} AND (state IS NOT NULL OR ${hasAlarm})
    ORDER BY key LIMIT ${integer(limit)}; COMMIT`;
  return { text, trailing: 1 };
}

/** All nodes lock rows in this order, so that their batches cannot deadlock. */
function byId(one: RecordId, other: RecordId): number {
  if (one.collection !== other.collection) return one.collection < other.collection ? -1 : 1;
  return one.key < other.key ? -1 : 1;
}

/** The table `given`. As one constant, it gives batches of all sizes the same entry in `pg_stat_statements`. */
function recordset(rows: readonly RecordId[], columns?: string): string {
  const all = `collection text, key text${columns ? `, ${columns}` : ""}`;
  return `json_to_recordset(${constant(JSON.stringify(rows))}) AS given (${all})`;
}

/** The strings, and an empty one at the end. Without that, a single empty string would give no element. */
function textArray(values: readonly string[]): string {
  const separator = values.some((value) => value.includes("\x01")) ? `\x01${absentFrom(values.join())}` : "\x01";
  return `string_to_array(${constant(values.join(separator) + separator)}, '${separator}')`;
}

/** A string in dollar quotes, which need no escapes. The tag does not occur in the string. */
function constant(value: string): string {
  // A zero byte would end the message.
  if (value.includes("\0")) throw new TypeError("A string for the store contains U+0000");
  const tag = value.includes("$r") ? `$r${absentFrom(value)}` : "$r";
  return `${tag}$${value}${tag}$`;
}

/** A string cannot contain its own hash. */
function absentFrom(value: string): string {
  return hash("sha256", value).slice(0, 32);
}

function integer(value: number): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Math.floor(value), Number.MAX_SAFE_INTEGER));
}
