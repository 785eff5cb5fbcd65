import { findServer } from "../../../scripts/lib/server-report.ts";
import { findPgBouncer, findPostgres } from "../../harness/servers/postgres.ts";

/** PostgreSQL 15, as in Debian 12. Undefined if it is not available, like the next one. */
export const postgres = await findServer("postgres", findPostgres);
export const pgbouncer = await findServer("pgbouncer", findPgBouncer);
