import pg from "pg";
import { findPostgres, PostgresServer } from "../../harness/servers/postgres.ts";
import { Processes } from "../lib/processes.ts";

/** A durable PostgreSQL, and processes for the candidates of `node.ts`. */
export async function startHistories() {
  const server = await PostgresServer.start(await findPostgres(), { fsync: "on", jit: "on" });
  const processes = new Processes();
  processes.servers.use(server);
  const admin = new pg.Pool({ connectionString: server.url() });
  processes.servers.defer(() => admin.end());
  return {
    processes,
    url: server.url(),
    fork: (label: string, flags: string[] = []) =>
      processes.fork<typeof import("./node.ts")>(new URL("node.ts", import.meta.url), { label, flags }).call,
    walBytes: async () => Number((await admin.query("SELECT pg_current_wal_insert_lsn() - '0/0' AS at")).rows[0].at),
    [Symbol.asyncDispose]: () => processes[Symbol.asyncDispose](),
  };
}
