import pg from "pg";
import type { AdapterSetup } from "../../../harness/processes/parent.ts";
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

/** A database for discovery, lease and store, instead of PostgreSQL. */
export interface OtherDatabase {
  readonly backend: AdapterSetup;
  /** The records of these collections, without Rollcall. */
  read(collections: readonly string[]): Promise<Row[]>;
  /** @returns the function that starts what has crashed */
  crash(): Promise<() => unknown>;
}

const FENCED_LISTS = `CREATE TABLE lists (
  id text PRIMARY KEY, entries text[] NOT NULL DEFAULT '{}', fence bigint NOT NULL, loads bigint NOT NULL DEFAULT 1
)`;

const READ_LISTS = `SELECT 'fenced' AS collection, id AS key, json_build_object('entries', entries) AS values,
  '{}'::text[] AS pending FROM lists`;
// One statement, so that all keys are from one snapshot.
const READ = `
  SELECT collection, key, coalesce(state::json -> 'values', '{}') AS values,
      ARRAY(SELECT name FROM rollcall_alarms WHERE collection = record.collection AND key = record.key) AS pending
    FROM rollcall_states AS record WHERE collection = ANY ($1)
  UNION ALL ${READ_LISTS}`;

const READ_STATES = `SELECT collection, key, state, coalesce(state::json -> 'values', '{}') AS values,
  '{}'::text[] AS pending FROM rollcall_states WHERE collection = ANY ($1)`;

const REGISTERS = [`${SYSTEM}/register`, `${SYSTEM}/singleton/registers`];

export interface Row {
  readonly collection: string;
  readonly key: string;
  /** The whole state, which the audit of lists and pages needs. */
  readonly state?: string | null;
  readonly values: object;
  readonly pending: readonly string[];
}

export async function createTables(server: PostgresServer): Promise<void> {
  await query(server, `SET synchronous_commit = on; ${FENCED_LISTS}`);
}

/** Reads the documented stored form, without Rollcall. */
export async function readStored(server: PostgresServer, other?: OtherDatabase): Promise<Stored> {
  const collections = [...REGISTERS, `${SYSTEM}/list`, `${SYSTEM}/account`, `${SYSTEM}/wallet`];
  const rows = other
    ? [...(await other.read(collections)), ...(await query<Row>(server, READ_LISTS))]
    : await query<Row>(server, READ, [collections]);
  const keysOfRow = ({ collection, key, pending, values }: Row): [string, StoredKey][] =>
    REGISTERS.includes(collection)
      ? Object.entries(values).map(([name, value]) => [name, { value }])
      : [[key, { ...values, pending }]];
  return new Map(rows.flatMap(keysOfRow));
}

/** The records of the wallets and of their pages. */
export function readWallets(server: PostgresServer, other?: OtherDatabase): Promise<Row[]> {
  const collections = [`${SYSTEM}/wallet`, `${SYSTEM}/wallet~pages`];
  return other?.read(collections) ?? query<Row>(server, READ_STATES, [collections]);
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
