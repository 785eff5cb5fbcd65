/**
 * Keeps states and the generated secret out of tables that anonymous roles can use. Hosted databases give such roles rights
 * on each new table, also on those of a restore.
 */
import { emitWarning } from "@rollcall/core/adapter";
import { exposedTo } from "./exposure.js";
import { misconfigured } from "./refusal.js";
import type { Server } from "./server.js";
import { type AskRow, type Facts, literal, quoted } from "./table.js";

/**
 * @param tables rows with `name`, and with `exposed` from {@link exposedTo}
 * @throws DiscoveryError `MISCONFIGURED` if a table is open, with the statements that close it
 */
export function requirePrivate(server: Server, tables: readonly Facts[]): void {
  const open = tables.filter(({ exposed }) => exposed);
  if (open.length > 0) throw misconfigured(server, describeOpen(open));
}

/**
 * Refuses an open table of leases. An open listing causes only a warning, because it is a hint that other programs may write.
 *
 * @param table from `findTable`
 */
export async function checkPrivacy(server: Server, table: Facts, ask: AskRow): Promise<void> {
  if (!table.exposed) return;
  if (server.table.isListing) {
    return emitWarning(`${server.name}: ${describeOpen([table])};`, { code: "ROLLCALL_POSTGRES_OPEN_TABLE" });
  }
  // The cause is usually a grant on all tables. A remedy for the leases alone would let the node start, and its store fail.
  const tables = [table];
  for (const other of ["rollcall_states", "rollcall_alarms"]) {
    const name = server.schema === undefined ? quoted(other) : `${quoted(server.schema)}.${quoted(other)}`;
    tables.push({ ...(await ask(`SELECT ${exposedTo(`to_regclass(${literal(name)})`)} AS exposed`)), name });
  }
  requirePrivate(server, tables);
}

function describeOpen(tables: readonly Facts[]): string {
  const names = tables.map(({ name }) => name).join(" and ");
  const sql = tables.map(({ exposed, name }) => `REVOKE ALL ON ${name} FROM ${exposed}`).join("; ");
  return `every user of the database or of its HTTP API may have access to ${names}. Check that the user of the nodes has rights of its own, and run: ${sql}`;
}
