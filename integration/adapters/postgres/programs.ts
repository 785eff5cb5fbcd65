import { findServer } from "../../../scripts/lib/server-report.ts";
import { findPgpool } from "../../harness/servers/pgpool.ts";
import { findPgBouncer, findPostgres } from "../../harness/servers/postgres.ts";

/** PostgreSQL 15, as in Debian 12. Undefined if it is not available, like the next ones. */
export const postgres = await findServer("postgres", findPostgres);
export const pgbouncer = await findServer("pgbouncer", findPgBouncer);
export const pgpool = await findServer("pgpool", findPgpool);
