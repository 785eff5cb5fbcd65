/** The service without Rollcall, in a child process: a table for each type, and a statement for each request. */
import pg from "pg";
import { type DatabaseAddress, keyOf, profileAt, typeOf } from "../shop.ts";
import { type Endpoints, serveUntilSignal } from "./serve.ts";

export { heapBytes } from "../../lib/heap.ts";

export async function start({ url }: DatabaseAddress, ..._unused: unknown[]): Promise<Endpoints> {
  const pool = new pg.Pool({ connectionString: url, connectionTimeoutMillis: 5_000 });
  pool.on("error", ({ message }) => console.error(message));
  const read = async (table: string, key: string) =>
    (await pool.query<{ count: number }>(`SELECT count FROM ${table} WHERE key = $1`, [key])).rows[0]?.count ?? 0;
  const add = async (table: string, key: string) => {
    await pool.query(
      `INSERT INTO ${table} AS old VALUES ($1, 1, $2) ON CONFLICT (key) DO UPDATE SET count = old.count + 1, profile = $2`,
      [key, profileAt(Date.now())],
    );
  };
  return serveUntilSignal(
    (action, account) => (action === "read" ? read : add)(typeOf(account), keyOf(account)),
    () => pool.end(),
  );
}
