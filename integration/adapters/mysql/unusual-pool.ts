import { createPool } from "mysql2";
import type { Mysql } from "../../harness/servers/install/mysql.ts";

/** A pool with options and session settings that the adapter must not depend on. */
export function unusualPool(uri: string, { kind }: Mysql, connectionLimit = 10) {
  const pool = createPool({
    uri,
    connectionLimit,
    allowPublicKeyRetrieval: true,
    charset: "latin1",
    flags: ["-FOUND_ROWS"],
    nestTables: true,
    namedPlaceholders: true,
    supportBigNumbers: true,
    bigNumberStrings: true,
    decimalNumbers: true,
    timezone: "-07:00",
    typeCast: () => "cast",
  });
  const mode = `NO_BACKSLASH_ESCAPES,ANSI_QUOTES${kind === "MariaDB" ? ",EMPTY_STRING_IS_NULL" : ""}`;
  return pool.on("connection", (connection) => {
    const settings = `autocommit = 0, sql_mode = '${mode}', sql_select_limit = 1, sql_safe_updates = 1`;
    // A test may cut the connection.
    connection.query(`SET ${settings}, time_zone = '-03:00'`, () => {});
    connection.query("SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY", () => {});
    connection.query("SET max_join_size = 1", () => {});
  });
}
