import { cp, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import { freePort } from "../ports.ts";
import { cached } from "./install/cache.ts";
import type { Mysql } from "./install/mysql.ts";
import { run } from "./run.ts";
import { answers, ServerProcess } from "./server-process.ts";

export const ADMIN = { name: "admin", secret: "secret-of-admin" };
export const DATABASE = "shop";

type Settings = Readonly<Record<string, string | number>>;

/** A server and its data stay small, because some suites start twenty at a time. */
const SMALL = {
  MySQL: { innodb_redo_log_capacity: "16M", mysqlx: "OFF", performance_schema: "OFF", innodb_doublewrite: "OFF" },
  MariaDB: { innodb_log_file_size: "16M", aria_pagecache_buffer_size: "1M", key_buffer_size: "1M" },
};

function commandOf({ base, kind, program }: Mysql, data: string, settings: Settings = {}): [string, ...string[]] {
  const all = {
    basedir: base,
    datadir: data,
    lc_messages_dir: join(base, "share/mysql"),
    innodb_buffer_pool_size: "32M",
    innodb_use_native_aio: "OFF",
    ...(process.getuid?.() === 0 && { user: "root" }),
    ...SMALL[kind],
    ...settings,
  };
  return [program, "--no-defaults", ...Object.entries(all).map(([name, value]) => `--${name}=${value}`)];
}

/** An initialised data folder, which each server copies. */
function templateOf(mysql: Mysql): Promise<string> {
  return cached(`${mysql.kind.toLowerCase()}-data`, async (root) => {
    const env = { ...process.env, ...mysql.env };
    if (mysql.kind === "MySQL") {
      await run([...commandOf(mysql, root), "--initialize-insecure"], { env });
      // Each server needs an id of its own.
      return await rm(join(root, "auto.cnf"));
    }
    const script = (name: string) => readFile(join(mysql.base, `share/mysql/mysql_${name}.sql`), "utf8");
    const scripts = await Promise.all(["system_tables", "performance_tables", "system_tables_data"].map(script));
    const input = ["CREATE DATABASE mysql;", "USE mysql;", "SET @auth_root_socket = NULL;", ...scripts].join("\n");
    await run([...commandOf(mysql, root), "--bootstrap"], { env, input });
  });
}

/** MySQL or MariaDB on loopback, with the user {@link ADMIN} and the database {@link DATABASE}. */
export class MysqlServer implements AsyncDisposable {
  readonly port: number;
  readonly socket: string;
  readonly process: ServerProcess;

  private constructor(port: number, socket: string, process: ServerProcess) {
    this.port = port;
    this.socket = socket;
    this.process = process;
  }

  /**
   * @param settings options of the server, which also apply after a restart
   * @param prefix command that runs a program on another machine
   */
  static async start(mysql: Mysql, settings: Settings = {}, prefix: readonly string[] = []): Promise<MysqlServer> {
    const [template, port] = [await templateOf(mysql), await freePort()];
    let socket = "";
    const process = await ServerProcess.start(mysql.kind.toLowerCase(), async (folder) => {
      socket = join(folder, "socket");
      await cp(template, join(folder, "data"), { recursive: true });
      const places = { port, socket, bind_address: "127.0.0.1", skip_name_resolve: "ON", tmpdir: folder };
      return {
        command: [...prefix, ...commandOf(mysql, join(folder, "data"), { ...places, ...settings })] as [
          string,
          ...string[],
        ],
        env: mysql.env,
        needsOwnSession: true,
        ready: (_child, signal) => answers(() => asRoot(socket, "SELECT 1"), signal),
      };
    });
    await asRoot(
      socket,
      `SET sql_log_bin = 0; CREATE DATABASE ${DATABASE};
      CREATE USER ${ADMIN.name} IDENTIFIED BY '${ADMIN.secret}'; GRANT ALL ON *.* TO ${ADMIN.name}`,
      [],
      false,
    );
    return new MysqlServer(port, socket, process);
  }

  url({ name, secret } = ADMIN, port = this.port): string {
    return `mysql://${name}:${secret}@127.0.0.1:${port}/${DATABASE}`;
  }

  /** Runs statements as root. It connects each time, because the server restarts. */
  run<Row = Record<string, unknown>>(sql: string, values: unknown[] = []): Promise<Row[]> {
    return asRoot(this.socket, sql, values, true) as Promise<Row[]>;
  }

  /** Kills the server, and starts it with its data. */
  async restart(): Promise<void> {
    await this.process.kill();
    await this.process.start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A shutdown takes seconds, and the data is deleted anyway.
    await this.process.kill();
    await this.process[Symbol.asyncDispose]();
  }
}

async function asRoot(socketPath: string, sql: string, values: unknown[] = [], hasDatabase = false): Promise<unknown> {
  const database = hasDatabase && { database: DATABASE };
  const connection = await createConnection({ socketPath, user: "root", multipleStatements: true, ...database });
  try {
    return (await connection.query(sql, values))[0];
  } finally {
    await connection.end();
  }
}
