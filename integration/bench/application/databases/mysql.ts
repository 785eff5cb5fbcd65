import { mysqlStore } from "@rollcall/mysql";
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { findMysql } from "../../../harness/servers/install/mysql.ts";
import { DATABASE, MysqlServer } from "../../../harness/servers/mysql.ts";
import { type Database, LOCKS } from "./database.ts";

/** The defaults of MySQL, which the tests lower. */
const SETTINGS = { innodb_buffer_pool_size: "128M", innodb_redo_log_capacity: "100M" };

export async function startMysql(): Promise<Database> {
  await using stack = new AsyncDisposableStack();
  const server = stack.use(await MysqlServer.start(await findMysql(), SETTINGS));
  const url = `${server.url()}?allowPublicKeyRetrieval=true`;
  const observer = await createConnection({ socketPath: server.socket, user: "root", database: DATABASE });
  stack.defer(() => observer.end());
  const rowOf = async (sql: string) => (await observer.query<RowDataPacket[]>(sql))[0][0];
  const status = async (name: string) => Number((await rowOf(`SHOW GLOBAL STATUS LIKE '${name}'`))?.Value);
  const owned = stack.move();
  return {
    kind: "mysql",
    url,
    pid: server.process.pid,
    openStore: () => mysqlStore({ url }),
    connections: async () => (await status("Threads_connected")) - 1,
    refusedLogins: () => status("Connection_errors_max_connections"),
    async lockRows() {
      if ((await rowOf("SHOW TABLES LIKE 'rollcall_states'")) === undefined) return 0;
      return Number(
        (await rowOf(`SELECT count(*) AS count FROM rollcall_states WHERE collection = '${LOCKS}'`))?.count,
      );
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
