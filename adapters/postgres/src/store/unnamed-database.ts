import { emitWarning } from "@rollcall/core/adapter";
import type { StoreRequest } from "@rollcall/core/store";
import type { Server } from "../server/server.js";
import { databaseOf } from "../url/unused-parts.js";

/**
 * Warns if the records go to the default database, which has the name of the user. A pool of the application uses the
 * database of the application. Without a logger, it is a warning of the process.
 */
export function warnIfUnnamed(server: Server, database: string, logger: StoreRequest["logger"]): void {
  const { destination, name } = server;
  if (destination === undefined || databaseOf(destination) !== undefined) return;
  const message = `${name}: no database is named, so the records are in "${database}", which other environments may use too. Name one in the option url. "/${database}" keeps the present records.`;
  if (logger) logger.warn({ store: name }, message);
  else emitWarning(message, { code: "ROLLCALL_POSTGRES_UNNAMED_DATABASE" });
}
