import { delimiter, dirname } from "node:path";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findProgramSet } from "../../harness/servers/install/debian-server.ts";
import { findPostgres } from "../../harness/servers/postgres.ts";

/** PostgreSQL, and the environment in which a shell finds `pg_dump` and `pg_restore`. */
export const postgresWithClients = await findServer("postgres", async () => {
  const server = await findPostgres();
  const clients = await findProgramSet({
    name: "postgresql-client",
    paths: { pg_dump: "usr/lib/postgresql/15/bin/pg_dump", pg_restore: "usr/lib/postgresql/15/bin/pg_restore" },
    versionArguments: ["--version"],
    packages: ["postgresql-client-15", "libldap-2.5-0", "liblz4-1", "libpq5", "libsasl2-2", "libzstd1"],
  });
  const PATH = `${dirname(clients.programs.pg_dump)}${delimiter}${process.env.PATH}`;
  return { ...server, clientEnv: { ...clients.env, PATH } };
});
