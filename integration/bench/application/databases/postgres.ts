import { postgresStore } from "@rollcall/postgres";
import pg from "pg";
import { findPostgres, PostgresServer } from "../../../harness/servers/postgres.ts";
import { type Database, LOCKS } from "./database.ts";

export interface Postgres extends Database {
  /** Selects one number. */
  select(expression: string): Promise<number>;
}

export async function startPostgres(): Promise<Postgres> {
  await using stack = new AsyncDisposableStack();
  const server = stack.use(await PostgresServer.start(await findPostgres(), { fsync: "on" }));
  const url = server.url();
  const observer = stack.adopt(new pg.Pool({ connectionString: url, max: 1, idleTimeoutMillis: 0 }), (pool) =>
    pool.end(),
  );
  // Ctrl-C also reaches the server, which then closes the connection.
  observer.on("error", () => {});
  const select = async (expression: string) =>
    Number((await observer.query<{ value: unknown }>(`SELECT (SELECT ${expression}) AS value`)).rows[0]?.value);
  const pid = await select("split_part(pg_read_file('postmaster.pid'), chr(10), 1)");
  const owned = stack.move();
  return {
    kind: "postgres",
    url,
    pid,
    select,
    openStore: () => postgresStore({ url }),
    async settle() {
      await observer.query("VACUUM FULL");
      await observer.query("VACUUM ANALYZE");
    },
    connections: () => select("count(*) - 1 FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend'"),
    refusedLogins: async () => server.log().match(/too many clients/g)?.length ?? 0,
    async lockRows() {
      const hasTable = (await select("count(to_regclass('rollcall_states'))")) > 0;
      return hasTable ? select(`count(*) FROM rollcall_states WHERE collection = '${LOCKS}'`) : 0;
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
