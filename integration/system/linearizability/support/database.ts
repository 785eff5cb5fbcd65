import pg from "pg";
import type { PostgresServer } from "../../../harness/servers/postgres.ts";
import { SYSTEM } from "./protocol.ts";

/** A key as the database has it. Each type of key has some of these members. */
export interface StoredKey {
  readonly value?: string;
  readonly balance?: number;
  /** The ids of the calls that have changed a list or an account. */
  readonly entries?: readonly string[];
  /** The names of the alarms that have fired, and of those that are still set. */
  readonly fired?: readonly string[];
  readonly pending?: readonly string[];
}

export type Stored = ReadonlyMap<string, StoredKey>;

const FENCED_LISTS = `CREATE TABLE lists (
  id text PRIMARY KEY, entries text[] NOT NULL DEFAULT '{}', fence bigint NOT NULL, loads bigint NOT NULL DEFAULT 1
)`;

// One statement, so that all keys are from one snapshot.
const READ = `
  SELECT collection, key, coalesce(state::json -> 'values', '{}') AS values,
      ARRAY(SELECT name FROM rollcall_alarms WHERE collection = record.collection AND key = record.key) AS pending
    FROM rollcall_states AS record WHERE collection = ANY ($1)
  UNION ALL SELECT 'fenced', id, json_build_object('entries', entries), '{}' FROM lists`;

const REGISTERS = [`${SYSTEM}/register`, `${SYSTEM}/singleton/registers`];

interface Row {
  readonly collection: string;
  readonly key: string;
  readonly values: object;
  readonly pending: readonly string[];
}

export async function createTables(server: PostgresServer): Promise<void> {
  await query(server, `SET synchronous_commit = on; ${FENCED_LISTS}`);
}

/** Reads the documented stored form, without Rollcall. */
export async function readStored(server: PostgresServer): Promise<Stored> {
  const rows = await query<Row>(server, READ, [[...REGISTERS, `${SYSTEM}/list`, `${SYSTEM}/account`]]);
  const keysOfRow = ({ collection, key, pending, values }: Row): [string, StoredKey][] =>
    REGISTERS.includes(collection)
      ? Object.entries(values).map(([name, value]) => [name, { value }])
      : [[key, { ...values, pending }]];
  return new Map(rows.flatMap(keysOfRow));
}

/** Connects each time, because the server restarts. */
async function query<T extends object>(server: PostgresServer, sql: string, values?: unknown[]): Promise<T[]> {
  const client = new pg.Client(server.url());
  await client.connect();
  try {
    return (await client.query<T>(sql, values)).rows;
  } finally {
    await client.end();
  }
}
