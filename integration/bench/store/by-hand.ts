/** The floors: statements on a table with room for HOT updates. Like a store, they check a version. */
import pg from "pg";
import { type Call, documentOf, KEYS } from "./workload.ts";

interface Write {
  readonly key: string;
  readonly state: string;
  readonly done: PromiseWithResolvers<void>;
}

/** A connection for each caller, so that the server can flush their commits together. */
export async function singleStatements(url: string, isPrepared: boolean): Promise<Call> {
  const table = isPrepared ? "prepared" : "unprepared";
  const { pool, versions } = await open(url, table, 64);
  const text = `UPDATE ${table} SET version = version + 1, state = $3 WHERE key = $1 AND version = $2`;
  return async (key, revision) => {
    const version = versions.get(key) ?? 0;
    const values = [key, version, JSON.stringify(documentOf(revision))];
    const { rowCount } = await pool.query(isPrepared ? { name: "write", text, values } : { text, values });
    if (rowCount !== 1) throw new Error(`${key} has another version`);
    versions.set(key, version + 1);
  };
}

/** One statement in flight. The next one takes all writes that have gathered. */
export async function groupedStatements(url: string): Promise<Call> {
  const { pool, versions } = await open(url, "grouped", 1);
  const client = await pool.connect();
  await client.query("SET enable_seqscan = off; SET enable_mergejoin = off; SET enable_hashjoin = off");
  const text = `UPDATE grouped SET version = grouped.version + 1, state = given.state
    FROM json_to_recordset($1) AS given (key text, version bigint, state text)
    WHERE grouped.key = given.key AND grouped.version = given.version`;
  let gathered: Write[] = [];
  let isBusy = false;
  const commit = async () => {
    const writes = gathered;
    gathered = [];
    const rows = writes.map(({ key, state }) => ({ key, version: versions.get(key) ?? 0, state }));
    const { rowCount } = await client.query({ name: "write", text, values: [JSON.stringify(rows)] });
    if (rowCount !== rows.length) throw new Error("A key has another version");
    for (const { key, version } of rows) versions.set(key, version + 1);
    for (const { done } of writes) done.resolve();
    isBusy = gathered.length > 0;
    if (isBusy) setImmediate(commit);
  };
  return (key, revision) => {
    const done = Promise.withResolvers<void>();
    gathered.push({ key, state: JSON.stringify(documentOf(revision)), done });
    if (!isBusy) setImmediate(commit);
    isBusy = true;
    return done.promise;
  };
}

async function open(connectionString: string, table: string, max: number) {
  const pool = new pg.Pool({ connectionString, max, idleTimeoutMillis: 0 });
  await pool.query(`CREATE TABLE ${table} (key text COLLATE "C" PRIMARY KEY, version bigint NOT NULL, state text)
    WITH (fillfactor = 70)`);
  await pool.query(`INSERT INTO ${table} SELECT unnest($1::text[]), 0, $2`, [KEYS, JSON.stringify(documentOf(0))]);
  return { pool, versions: new Map<string, number>() };
}
