/** What the application can change on a connection of its pool, and the adapter neither undoes nor accepts. */
import { coded } from "./coded.js";

/** The database of all sessions of a pool: the one that the pool names, or else the first one that a session had. */
export interface Place {
  database: string | undefined;
}

/** The columns that {@link requireUsable} takes. */
export const SESSION_STATE = [
  "CAST(DATABASE() AS BINARY)",
  "@@lower_case_table_names",
  "@@session.sql_log_bin = 1 OR @@log_bin = 0",
  "CAST(@@session.completion_type AS BINARY)",
];

/** @throws Error with the code `UNUSABLE_POOL` */
export function requireUsable([database, ignoresCase, isLogged, completion]: readonly unknown[], place: Place): void {
  const refuse = (what: string) => coded("UNUSABLE_POOL", `A connection of the pool ${what}`);
  const used = database === null ? undefined : String(database);
  place.database ??= used;
  const folded = (name: string | undefined) => (Number(ignoresCase) === 0 ? name : name?.toLowerCase());
  // Switching back is no cure, because the tables may always have been in the database of the `USE`.
  if (folded(used) !== folded(place.database)) throw refuse("is in another database, after USE");
  if (Number(isLogged) !== 1) throw refuse("has sql_log_bin = 0, so writes would reach no replica");
  // Each COMMIT of the application begins a transaction then, so the adapter would soon find no connection without one.
  if (String(completion) === "CHAIN") throw refuse("has completion_type = CHAIN, so its transactions never end");
}
