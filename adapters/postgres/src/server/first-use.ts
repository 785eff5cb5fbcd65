import { exposedTo } from "./exposure.js";
import type { Server } from "./server.js";
import { type AskRow, type Facts, literal } from "./table.js";
import { PLACE_COLUMNS, requirePlace } from "./table-place.js";

/**
 * Finds a table before its first use, with one request. It notes in `server` how later requests get to the same table.
 *
 * @returns the table's `name` and `schema`, and `exposed` from {@link exposedTo}
 * @throws DiscoveryError `MISCONFIGURED` if the table is in another schema than is meant. If the table is missing, the
 * error of the server
 */
export async function findTable(server: Server, ask: AskRow): Promise<Facts> {
  const { found, lent, table } = server;
  const id = `${literal(table.sql)}::regclass`;
  const query = `SELECT ${PLACE_COLUMNS}, ${exposedTo(id)} AS exposed, current_setting('search_path') AS path,
      CASE WHEN has_table_privilege(${id}, 'INSERT') THEN current_setting('role') END AS role
    FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = ${id}`;
  const row = (await ask(query)) ?? {};
  await requirePlace(server, row, ask);
  found.schema ??= String(row.schema);
  lent.searchPath ??= String(row.path);
  // A role that cannot write is that of a tenant. It fails this request, and must not fail all later requests too.
  if (row.role) lent.role ??= String(row.role);
  return { ...row, name: table.sql };
}
