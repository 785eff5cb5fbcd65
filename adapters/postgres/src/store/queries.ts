/**
 * The SQL of a store. The text of a query has no data. It is one message with the commit, and the server sends at most a
 * few kilobytes while it has rows locked. So a client that is paused or cut off never holds a row lock.
 */

import { hash } from "node:crypto";
import type { DueQuery, KeysQuery, RecordId, RecordWrite } from "@rollcall/core/store";
import { type Request, setting, value } from "../connections/requests.js";
import { SYNCHRONOUS, waitForStandbys, waitUnlessReadOnly } from "../server/durability.js";
import type { StoreTables } from "./tables.js";

/** Versions follow this clock, so that they also grow after a row was deleted or restored from a backup. */
const MICROSECONDS = "(1000000 * extract(epoch FROM clock_timestamp()))::bigint";

/**
 * Joins `stored` to `given`. Without sequential scans, the only plan for `ANY` is one search in the primary key for each
 * given row, whatever the statistics say. So the rows are also locked in the given order.
 */
const SAME_ID = "stored.collection = ANY (ARRAY[given.collection]) AND stored.key = given.key";
const OF_RECORD = "WHERE collection = given.collection AND key = given.key";
const NO_SCAN = setting("enable_seqscan", "off");
/** Wrong estimates could also start the slow JIT compiler. */
const BY_INDEX = [NO_SCAN, setting("jit", "off")];
/** Reads a range of an index in its order. */
const IN_ORDER = [...BY_INDEX, setting("enable_sort", "off")];
const DURABLE = [...BY_INDEX, SYNCHRONOUS];

export interface Query extends Pick<Request, "text" | "values"> {
  readonly settings: readonly string[];
  /** The number of statements after the one whose result counts. Default 0. */
  readonly trailing?: number;
  readonly locksRows?: boolean;
  /** Whether a replica, whose states may be old, has to refuse it. */
  readonly needsPrimary?: boolean;
  /** The statements in `text` whose plans are worth keeping. */
  readonly prepared?: readonly string[];
  /** The records that it loads or writes. */
  readonly ids?: readonly RecordId[];
}

/** Rows: as {@link loadQuery}. Its commit waits for the standbys, and so for all earlier commits. */
export function claimQuery(tables: StoreTables, ids: readonly RecordId[], maxBytes: number | undefined): Query {
  const claim = `INSERT INTO ${tables.states} AS stored (collection, key, version)
    SELECT collection, key, ${MICROSECONDS} FROM ${recordset(1)}
    ON CONFLICT (collection, key) DO UPDATE SET version = greatest(stored.version + 1, excluded.version)`;
  // Only a second statement sees the alarms of a commit for which the first one has waited. A cursor cannot keep its
  // plan, so this statement leaves all but the states in a setting. The locks keep the states as they are.
  const found = fittingRecords(tables, "collection, key, place, state IS NOT NULL AS has_state");
  const note = `SELECT WHERE set_config('rollcall.p3',
    (SELECT coalesce(json_agg(found ORDER BY place)::text, '[]') FROM (${found}) AS found), true) IS NULL`;
  const select = `SELECT version, alarms, CASE WHEN has_state THEN (SELECT state FROM ${tables.states} ${OF_RECORD}) END AS state
    FROM ${recordset(3, "version text, alarms text, has_state boolean")}`;
  return { ...loadQuery(ids, maxBytes, `${claim}; ${note}`, select), locksRows: true, prepared: [claim, note] };
}

/** Rows: as {@link loadQuery}. */
export function readQuery(
  tables: StoreTables,
  ids: readonly RecordId[],
  maxBytes: number | undefined,
  needsPrimary: boolean,
): Query {
  const select = `${fittingRecords(tables, "state")} ORDER BY place`;
  const wait = needsPrimary ? waitForStandbys : waitUnlessReadOnly;
  return { ...loadQuery(ids, maxBytes, wait(tables.states), select), needsPrimary };
}

/** Rows, for a prefix of `ids`: `version` or null for a missing record, `state`, and `alarms` as JSON or null. */
function loadQuery(ids: readonly RecordId[], maxBytes: number | undefined, first: string, select: string): Query {
  const rows = ids.map(({ collection, key }, place) => ({ collection, key, place })).sort(byId);
  // The cursor keeps the result on the server until the locks are released. After an error, the chain makes a pooler
  // close the connection.
  const text = `${first}; DECLARE rollcall_loaded NO SCROLL CURSOR WITH HOLD FOR ${select};
    COMMIT AND CHAIN; FETCH ALL rollcall_loaded; CLOSE rollcall_loaded`;
  const values = [JSON.stringify(rows), integer(Math.ceil(maxBytes ?? Number.POSITIVE_INFINITY))];
  return { settings: DURABLE, text, values, trailing: 1, ids };
}

/** Selects `version`, `alarms` and further columns of the records of a {@link loadQuery}, up to its `maxBytes`. */
function fittingRecords({ alarms, states }: StoreTables, columns: string): string {
  // `octet_length` needs only the header of a large value.
  const bytes = `coalesce(octet_length(state), 0) + (SELECT coalesce(sum(octet_length(name)), 0) FROM ${alarms} ${OF_RECORD})`;
  const measured = `SELECT given.*, version, state,
      sum(${bytes}) OVER (ORDER BY place ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS earlier_bytes
    FROM ${recordset(1, "place integer")}
    LEFT JOIN LATERAL (SELECT version, state FROM ${states} ${OF_RECORD} LIMIT 1) AS stored ON true`;
  return `SELECT version::text, ${columns},
      (SELECT json_agg(json_build_object('name', name, 'at', at))::text FROM ${alarms} ${OF_RECORD}) AS alarms
    FROM (${measured}) AS given WHERE place = 0 OR earlier_bytes < ${value(2)}::bigint`;
}

/**
 * One row: `places` in `writes` of those that were applied, with commas, or null. A lone write may have no row but a count,
 * which both sides handle faster.
 */
export function commitQuery(tables: StoreTables, writes: readonly RecordWrite[]): Query {
  const [first] = writes;
  if (writes.length === 1 && typeof first?.state === "string" && first.alarms.length === 0 && !first.isLast) {
    const text = `UPDATE ${tables.states} SET version = version + 1, state = ${value(4)}
      WHERE collection = ${value(1)} AND key = ${value(2)} AND version = ${value(3)}::bigint`;
    const values = [first.collection, first.key, integer(first.version), first.state];
    return { settings: [NO_SCAN, SYNCHRONOUS], text, values, locksRows: true, prepared: [text], ids: writes };
  }
  const rows = writes
    .map(({ collection, key, state, version }, place) => ({ collection, key, version, state, place }))
    .sort(byId);
  // Columns, because both sides would spend a fifth of their time on the states as strings inside JSON.
  const values = [
    ...joined([
      rows.map(({ collection }) => collection),
      rows.map(({ key }) => key),
      rows.map(({ state }) => state ?? ""),
    ]),
    `{${rows.map(({ state }) => (state === undefined ? "keep" : state === null ? "delete" : "set"))}}`,
    `{${rows.map(({ version }) => integer(version))}}`,
    `{${rows.map(({ place }) => place)}}`,
  ];
  const columns = [
    ...[2, 3, 4].map((number) => `string_to_array(${value(number)}, ${value(1)})`),
    ...["text", "bigint", "integer"].map((type, at) => `${value(5 + at)}::${type}[]`),
  ];
  // The planner does not look into subqueries, so the plan does not depend on the size of a batch.
  const update = `UPDATE ${tables.states} AS stored SET version = stored.version + 1,
      state = CASE change WHEN 'set' THEN given.state WHEN 'keep' THEN stored.state END
    FROM unnest((SELECT ${columns.join("), (SELECT ")})) AS given (collection, key, state, change, version, place)
    WHERE ${SAME_ID} AND stored.version = given.version RETURNING place`;
  const given: Given = (rows, columns) => recordset(values.push(JSON.stringify(rows)), columns);
  const steps = [`written AS (${update})`, ...alarmSteps(tables, writes, given)];
  const removal = removalOf(tables, writes, given);
  const text = `WITH ${steps.join(", ")} SELECT string_agg(place::text, ',') AS places FROM written${removal}`;
  const isFrequent = steps.length === 1 && !removal;
  return {
    settings: DURABLE,
    text,
    values,
    trailing: removal ? 1 : 0,
    locksRows: true,
    ids: writes,
    ...(isFrequent && { prepared: [text] }),
  };
}

/** Adds rows to the values of a query, and returns their {@link recordset}. */
type Given = (rows: readonly RecordId[], columns?: string) => string;

/** The lock on the row of a record also protects its alarms. */
function alarmSteps({ alarms: table }: StoreTables, writes: readonly RecordWrite[], given: Given): string[] {
  const changes = writes.flatMap(({ alarms, collection, key, shard }, place) =>
    alarms.map(({ at, name }) => ({ collection, key, name, at, shard, place })),
  );
  const [set, deleted] = [changes.filter(({ at }) => at !== null), changes.filter(({ at }) => at === null)];
  const columns = "name text, at bigint, shard integer, place integer";
  const isWritten = "place = ANY (ARRAY(SELECT place FROM written))";
  const steps: string[] = [];
  if (set.length > 0) {
    steps.push(`inserted AS (INSERT INTO ${table} (collection, key, name, at, shard)
      SELECT collection, key, name, at, shard FROM ${given(set, columns)} WHERE ${isWritten}
      ON CONFLICT (collection, key, name) DO UPDATE SET at = excluded.at, shard = excluded.shard)`);
  }
  if (deleted.length > 0) {
    steps.push(`deleted AS (DELETE FROM ${table} AS stored USING ${given(deleted, columns)}
      WHERE ${SAME_ID} AND stored.name = given.name AND ${isWritten})`);
  }
  return steps;
}

/** Removes rows that this transaction has written. One that is ahead of the clock stays, or its version would return. */
function removalOf({ states }: StoreTables, writes: readonly RecordWrite[], given: Given): string {
  const rows = writes.filter(({ isLast }) => isLast).map(({ collection, key }) => ({ collection, key }));
  if (rows.length === 0) return "";
  return `; DELETE FROM ${states} AS stored USING ${given(rows)}
    WHERE ${SAME_ID} AND stored.xmin = pg_current_xact_id()::xid AND version < ${MICROSECONDS}`;
}

/** One row: `places` in `ids` of the records that another transaction has locked, with commas, or null. */
export function lockedQuery({ alarms, states }: StoreTables, ids: readonly RecordId[]): Query {
  const hasLockedRow = (table: string) => {
    const all = `SELECT FROM ${table} WHERE collection = given.collection AND key = given.key`;
    return `(SELECT count(*) FROM (${all}) AS visible) > (SELECT count(*) FROM (${all} FOR UPDATE SKIP LOCKED) AS free)`;
  };
  const text = `SELECT string_agg(place, ',') AS places FROM ${recordset(1, "place text")}
    WHERE ${hasLockedRow(states)} OR ${hasLockedRow(alarms)}`;
  return { settings: BY_INDEX, text, values: [withPlaces(ids)] };
}

/** One row if only the table of alarms is locked against writes. A lock that is still waited for stops them, too. */
export function alarmsLockedQuery({ alarms, states }: StoreTables): Query {
  const isLocked = (number: number) => `bool_or(relation = to_regclass(${value(number)}))`;
  const text = `SELECT FROM pg_locks JOIN pg_database ON pg_database.oid = database
    WHERE datname = current_database() AND locktype = 'relation'
      AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
    HAVING ${isLocked(1)} AND NOT ${isLocked(2)}`;
  return { settings: [], text, values: [alarms, states] };
}

/** Rows: `place` in `ids` and `state`, of the records that exist. */
export function peekQuery({ states }: StoreTables, ids: readonly RecordId[]): Query {
  const text = `SELECT place, state FROM ${recordset(1, "place text")} JOIN ${states} AS stored ON ${SAME_ID}`;
  return { settings: BY_INDEX, text, values: [withPlaces(ids)], needsPrimary: true, ids };
}

/** Rows: `key` and `time`. */
export function dueQuery({ alarms }: StoreTables, { after, collection, limit, shards, until }: DueQuery): Query {
  const later = after ? `AND (at, key) > (${value(5)}::bigint, ${value(6)})` : "";
  // The subquery parses the array once, not for each row.
  const text = `SELECT key, at::text AS time FROM ${alarms}
    WHERE collection = ${value(1)} AND at <= ${value(2)}::bigint ${later}
      AND shard = ANY ((SELECT ${value(3)}::integer[])::integer[])
    ORDER BY at, key LIMIT ${value(4)}::bigint`;
  const values = [collection, integer(until), `{${shards.map(integer)}}`, integer(limit)];
  return { settings: IN_ORDER, text, values: after ? [...values, integer(after.at), after.key] : values };
}

/** Rows: `key`. */
export function keysQuery({ alarms, states }: StoreTables, { collection, from, limit }: KeysQuery): Query {
  // For `EXISTS`, the planner may read all alarms into a hash table.
  const hasAlarm = `(SELECT true FROM ${alarms} WHERE collection = stored.collection AND key = stored.key LIMIT 1)`;
  const text = `SELECT key FROM ${states} AS stored
    WHERE collection = ${value(1)} AND key >= ${value(2)} AND (state IS NOT NULL OR ${hasAlarm})
    ORDER BY key LIMIT ${value(3)}::bigint`;
  return { settings: IN_ORDER, text, values: [collection, from, integer(limit)] };
}

/** Rows: `name`. It searches the primary key once for each collection, while `DISTINCT` would read all rows. */
export function collectionsQuery({ states }: StoreTables): Query {
  const first = (condition: string) => `(SELECT collection FROM ${states} ${condition} ORDER BY collection LIMIT 1)`;
  const text = `WITH RECURSIVE found (name) AS (SELECT ${first("")}
      UNION ALL SELECT ${first("WHERE collection > found.name")} FROM found WHERE name IS NOT NULL)
    SELECT name FROM found WHERE name IS NOT NULL`;
  return { settings: IN_ORDER, text, values: [] };
}

/** All nodes lock rows in this order, so that their batches cannot deadlock. */
function byId(one: RecordId, other: RecordId): number {
  if (one.collection !== other.collection) return one.collection < other.collection ? -1 : 1;
  return one.key < other.key ? -1 : 1;
}

function withPlaces(ids: readonly RecordId[]): string {
  return JSON.stringify(ids.map(({ collection, key }, place) => ({ collection, key, place })));
}

/** The table `given`, from the JSON in the value with this number. */
function recordset(number: number, columns?: string): string {
  const all = `collection text, key text${columns ? `, ${columns}` : ""}`;
  return `json_to_recordset(${value(number)}::json) AS given (${all})`;
}

/** A separator, and each column as one string. That ends with the separator, or a single empty string would give no element. */
function joined(columns: readonly (readonly string[])[]): string[] {
  const isTaken = columns.some((column) => column.some((text) => text.includes("\x01")));
  // A string cannot contain its own hash.
  const separator = isTaken ? `\x01${hash("sha256", columns.join()).slice(0, 32)}` : "\x01";
  return [separator, ...columns.map((column) => column.join(separator) + separator)];
}

function integer(number: number): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Math.floor(number), Number.MAX_SAFE_INTEGER));
}
