import { requireOption } from "@rollcall/core/adapter";
import type { MongodbOptions } from "../client/options.js";
import { namedDatabaseOf, readUrl } from "../client/url.js";

/** The advice avoids `/test`, because the path of a URL also chooses the database of the login. */
const NAMED =
  "given, because the URL names no database, and other environments may use the driver's default too. To keep the " +
  'records of earlier runs, write database: "test", or add the parameter database=test for backendFromUrl and the command line';

/**
 * Programs that choose their database in code often share one URL. Their records would meet in the driver's default.
 *
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function requireNamedDatabase(owner: string, options: MongodbOptions): void {
  requireOption(owner, "database", isNamed(options), NAMED);
}

function isNamed({ client, database, url }: MongodbOptions): boolean {
  if (database !== undefined || (client && Object(client.db()).databaseName !== "test")) return true;
  // Only the URL of a client says whether `test` was chosen.
  const parts = readUrl(url ?? String(Object(client).s?.url));
  return parts !== undefined && namedDatabaseOf(parts) !== undefined;
}
