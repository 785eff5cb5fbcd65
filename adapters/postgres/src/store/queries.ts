/**
 * The SQL of a store. The text of a query has no data. It is one message with the commit, and the server sends at most a
 * few kilobytes while it has rows locked. So a client that is paused or cut off never holds a row lock.
 */

import type { DueQuery, KeysQuery, RecordId } from "@rollcall/core/store";
import { type Request, setting, value } from "../connections/requests.js";
import { SYNCHRONOUS } from "../server/durability.js";
import type { StoreTables } from "./tables.js";

/** Versions follow this clock, so that they also grow after a row was deleted or restored from a backup. */
export const MICROSECONDS = "(1000000 * extract(epoch FROM clock_timestamp()))::bigint";

/**
 * Joins `stored` to `given`. Without sequential scans, the only plan for `ANY` is one search in the primary key for each
 * given row, whatever the statistics say. So the rows are also locked in the given order.
 */
export const SAME_ID = "stored.collection = ANY (ARRAY[given.collection]) AND stored.key = given.key";
export const NO_SCAN = setting("enable_seqscan", "off");
/** Wrong estimates could also start the slow JIT compiler. */
const BY_INDEX = [NO_SCAN, setting("jit", "off")];
/** Reads a range of an index in its order. */
const IN_ORDER = [...BY_INDEX, setting("enable_sort", "off")];
export const DURABLE = [...BY_INDEX, SYNCHRONOUS];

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

/** Builds a frequent text once for each store. A new string would be copied and hashed to find its plan. */
export function keptText(build: (tables: StoreTables) => string): (tables: StoreTables) => string {
  const texts = new WeakMap<StoreTables, string>();
  return (tables) => {
    if (!texts.has(tables)) texts.set(tables, build(tables));
    return texts.get(tables) as string;
  };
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

/** Rows: `place` in `queries`, and `alarms`, the JSON of its result. */
export function dueQuery({ alarms }: StoreTables, queries: readonly DueQuery[]): Query {
  const columns = "place text, shards integer[], at bigint, until bigint, most bigint";
  // An array keeps the order of its subquery.
  const text = `SELECT place, to_json(ARRAY(
      SELECT json_build_object('key', stored.key, 'at', stored.at) FROM ${alarms} AS stored
      WHERE stored.collection = given.collection AND (stored.at, stored.key) > (given.at, given.key)
        AND stored.at <= given.until AND shard = ANY (given.shards)
      ORDER BY stored.at, stored.key LIMIT given.most))::text AS alarms
    FROM ${recordset(1, columns)}`;
  const given = queries.map(({ after, collection, limit, shards, until }, place) => ({
    collection,
    key: after?.key ?? "",
    at: after ? integer(after.at) : Number.MIN_SAFE_INTEGER - 1,
    place,
    shards,
    until: integer(until),
    most: integer(limit),
  }));
  return { settings: IN_ORDER, text, values: [JSON.stringify(given)] };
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
export function byId(one: RecordId, other: RecordId): number {
  if (one.collection !== other.collection) return one.collection < other.collection ? -1 : 1;
  return one.key < other.key ? -1 : 1;
}

function withPlaces(ids: readonly RecordId[]): string {
  return JSON.stringify(ids.map(({ collection, key }, place) => ({ collection, key, place })));
}

/** The table `given`, from the JSON in the value with this number. */
export function recordset(number: number, columns?: string): string {
  const all = `collection text, key text${columns ? `, ${columns}` : ""}`;
  return `json_to_recordset(${value(number)}::json) AS given (${all})`;
}

export function integer(number: number): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Math.floor(number), Number.MAX_SAFE_INTEGER));
}
