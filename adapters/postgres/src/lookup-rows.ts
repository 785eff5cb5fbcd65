import type { InstanceLike, ServiceInstance } from "@rollcall/core";
import { type HostRange, removed } from "@rollcall/core/adapter";
import { WITHDRAWN } from "./registration.js";
import type { Run } from "./statements.js";

const FIELDS = "'host', host, 'port', port, 'id', id, 'metadata', nullif(jsonb_strip_nulls(metadata), '{}')";
/** As text, because the application may have replaced the parser of `pg` for JSON. */
const COLUMNS = `json_strip_nulls(json_build_object(${FIELDS}))::text AS instance, (expires_at > now())::text AS alive`;
const IS_LISTED = `service = $1
  AND (expires_at > now() OR metadata = '${WITHDRAWN}' AND expires_at > now() - interval '1 hour')`;

/**
 * Reads the instances and recent withdrawals with these keys or hosts, or else all. A key is `host:port`, without brackets.
 *
 * @param table as SQL
 */
export async function lookupRows(
  run: Run,
  table: string,
  signal: AbortSignal,
  which?: readonly string[] | HostRange,
): Promise<Map<string, InstanceLike>> {
  // Each key gets a row, even if the table has none for it. An empty result would cast doubt on the row security.
  const some = `SELECT ${COLUMNS} FROM json_to_recordset($2::json) AS named (host text, port integer)
    LEFT JOIN (SELECT * FROM ${table} WHERE ${IS_LISTED}) AS listed USING (host, port)`;
  const all = `SELECT ${COLUMNS} FROM ${table} WHERE ${IS_LISTED}`;
  const read = () => {
    if (which === undefined) return run(signal, all);
    if ("first" in which) return run(signal, `${all} AND host BETWEEN $2 AND $3`, which.first, which.last);
    return run(signal, some, JSON.stringify(which.map(addressOf)));
  };
  const rows = await read();
  const entries = new Map<string, InstanceLike>();
  for (const { instance, alive } of rows) {
    if (alive === null) continue;
    const entry = JSON.parse(String(instance)) as ServiceInstance;
    entries.set(`${entry.host}:${entry.port}`, alive === "true" ? entry : removed(entry));
  }
  return entries;
}

function addressOf(key: string): { host: string; port: number } {
  const colon = key.lastIndexOf(":");
  return { host: key.slice(0, colon), port: Number(key.slice(colon + 1)) };
}
