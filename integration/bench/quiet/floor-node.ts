/**
 * The least that stored actors ask of PostgreSQL, as prepared statements of `pg`: a fencing load at the first call of a
 * key, and a write of the record at each call. It has no locks, timeouts or pages.
 */
import { randomBytes } from "node:crypto";
import pg from "pg";
import { serve } from "../peers/serve.ts";

const STATEMENTS = {
  load: "UPDATE records SET version = version + 1 WHERE key = $1 RETURNING state",
  create: "INSERT INTO records VALUES ($1, 1, $2)",
  update: "UPDATE records SET version = version + 1, state = $2 WHERE key = $1",
};
/** The record of a list has its newest entries, up to this size. */
const TAIL_BYTES = 3_000;

/** @returns the HTTP port */
export async function start(url: string): Promise<number> {
  const pool = new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 });
  await pool.query("CREATE TABLE IF NOT EXISTS records (key text PRIMARY KEY, version bigint, state text)");
  const run = (name: keyof typeof STATEMENTS, ...values: string[]) =>
    pool.query<{ state: string }>({ name, text: STATEMENTS[name], values });
  const running = new Map<string, string>();
  return serve(async (path) => {
    const before = running.get(path) ?? (await run("load", path)).rows[0]?.state;
    const state = path.startsWith("append/") ? appended(before) : String(Number(before ?? 0) + 1);
    await run(before === undefined ? "create" : "update", path, state);
    running.set(path, state);
    return 1;
  });
}

function appended(tail = ""): string {
  return (tail.length < TAIL_BYTES ? tail : "") + randomBytes(500).toString("hex");
}
