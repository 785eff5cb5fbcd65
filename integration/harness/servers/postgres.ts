import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { chmod, chown, copyFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort } from "../ports.ts";
import { pauseProcess } from "../processes/pause.ts";
import type { FindProgramOptions } from "./find-program.ts";
import { findProgramSet, type ProgramSet } from "./install/debian-server.ts";
import { run } from "./run.ts";
import { ServerProcess } from "./server-process.ts";

export type Postgres = ProgramSet<"postgres" | "initdb">;
export type PgBouncer = ProgramSet<"pgbouncer">;

const FOLDER = "usr/lib/postgresql/15/bin";
const LIBRARIES = ["libicu72", "libldap-2.5-0", "liblz4-1", "libpq5", "libsasl2-2", "libxml2", "libzstd1"];

/** @throws Error if PostgreSQL is not available, with the reason */
export function findPostgres(options?: FindProgramOptions): Promise<Postgres> {
  return findProgramSet(
    {
      name: "postgresql",
      paths: { postgres: `${FOLDER}/postgres`, initdb: `${FOLDER}/initdb` },
      versionArguments: ["--version"],
      packages: ["postgresql-15", ...LIBRARIES],
    },
    options,
  );
}

/** @throws Error if PgBouncer is not available, with the reason */
export function findPgBouncer(options?: FindProgramOptions): Promise<PgBouncer> {
  return findProgramSet(
    {
      name: "pgbouncer",
      paths: { pgbouncer: "usr/sbin/pgbouncer" },
      versionArguments: ["--version"],
      packages: ["pgbouncer", "libevent-2.1-7", "libc-ares2"],
    },
    options,
  );
}

/** The user `nobody`, because both programs refuse to run as root. */
const OTHER_USER = 65_534;
const isRoot = process.getuid?.() === 0;

/** Runs a program as {@link OTHER_USER}, which may read the cache in the home folder of root. */
function asOtherUser(command: readonly [string, ...string[]]): [string, ...string[]] {
  if (!isRoot) return [...command];
  const user = ["--reuid", `${OTHER_USER}`, "--regid", `${OTHER_USER}`, "--clear-groups"];
  const rights = ["--inh-caps", "+dac_override", "--ambient-caps", "+dac_override"];
  return ["setpriv", ...user, ...rights, "--pdeathsig", "SIGKILL", "--", ...command];
}

/** The administrator of each {@link PostgresServer}. */
export const ADMIN = Object.freeze({ name: "postgres", secret: "secret-of-admin" });

export interface PostgresSettings {
  readonly [name: string]: string | number;
}

/** PostgreSQL on this machine. Users need a password. */
export class PostgresServer implements AsyncDisposable {
  readonly port: number;
  readonly #process: ServerProcess;
  #paused: readonly number[] = [];

  private constructor(port: number, process: ServerProcess) {
    this.port = port;
    this.#process = process;
  }

  /**
   * @param tls paths of a certificate and its key
   * @param prefix command that runs a program on another machine
   */
  static async start(
    { programs, env }: Postgres,
    settings: PostgresSettings = {},
    tls?: { readonly certificate: string; readonly key: string },
    prefix: readonly string[] = [],
  ): Promise<PostgresServer> {
    const port = await freePort();
    const process = await ServerProcess.start("postgres", async (folder) => {
      const data = join(folder, "data");
      const passwordFile = join(folder, "password");
      await writeFile(passwordFile, ADMIN.secret);
      await give(folder, passwordFile);
      const authentication = ["--auth=scram-sha-256", `--username=${ADMIN.name}`, `--pwfile=${passwordFile}`];
      const options = ["--no-sync", "--no-locale", "--encoding=UTF8", "--no-instructions"];
      await run(asOtherUser([programs.initdb, "-D", data, ...authentication, ...options]), {
        env: { ...globalThis.process.env, ...env, TZ: "UTC" },
      });
      const all = {
        port,
        listen_addresses: "127.0.0.1",
        unix_socket_directories: "",
        fsync: "off",
        jit: "off",
        ...(tls && (await certificateIn(folder, tls))),
        ...settings,
      };
      const flags = Object.entries(all).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
      return {
        command: [...prefix, ...asOtherUser([programs.postgres, "-D", data, ...flags])] as [string, ...string[]],
        env,
        ready: (child) => child.line((line) => /ready to accept (read-only )?connections/.test(line)),
      };
    });
    return new PostgresServer(port, process);
  }

  /** The URL of a database. */
  url({ name, secret } = ADMIN as { readonly name: string; readonly secret: string }, port = this.port): string {
    return `postgres://${name}:${encodeURIComponent(secret)}@127.0.0.1:${port}/postgres`;
  }

  /** The output since the last start. */
  log = () => this.#process.lines.join("\n");
  kill = () => this.#process.kill();
  /** The shutdown mode `immediate`: all processes end without a checkpoint. */
  stopImmediately = () => this.#process.quit();
  start = () => this.#process.start();

  /** Also pauses the processes that serve connections. */
  pause(): void {
    this.#process.pause();
    this.#paused = childrenOf(this.#process.pid);
    for (const child of this.#paused) pauseProcess(child);
  }

  resume(): void {
    for (const child of this.#paused) process.kill(child, "SIGCONT");
    this.#paused = [];
    this.#process.resume();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.resume();
    // After SIGTERM it would wait for its clients.
    await this.#process.kill();
    await this.#process[Symbol.asyncDispose]();
  }
}

function childrenOf(pid: number): number[] {
  const listed =
    process.platform === "linux"
      ? readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8")
      : execFileSync("pgrep", ["-P", String(pid)], { encoding: "utf8" });
  return listed.split(/\s/).filter(Boolean).map(Number);
}

/** Starts PgBouncer. @returns its port, and the process */
export async function startPgBouncer({ programs, env }: PgBouncer, server: PostgresServer, mode = "transaction") {
  const port = await freePort();
  const process = await ServerProcess.start("pgbouncer", async (folder) => {
    const file = join(folder, "pgbouncer.ini");
    const users = join(folder, "users");
    await writeFile(users, `"${ADMIN.name}" "${ADMIN.secret}"\n`);
    const lines = [
      ...["[databases]", `* = host=127.0.0.1 port=${server.port}`, "[pgbouncer]", "listen_addr = 127.0.0.1"],
      ...[`listen_port = ${port}`, "unix_socket_dir =", "auth_type = scram-sha-256", `auth_file = ${users}`],
      `pool_mode = ${mode}`,
    ];
    await writeFile(file, lines.join("\n"));
    await give(folder, file, users);
    return {
      command: asOtherUser([programs.pgbouncer, file]),
      env,
      ready: (child) => child.line((line) => line.includes("process up")),
    };
  });
  return { port, process };
}

/** The key may be readable by the user of the server alone. */
async function certificateIn(folder: string, tls: { readonly certificate: string; readonly key: string }) {
  const files = { ssl_cert_file: join(folder, "server.pem"), ssl_key_file: join(folder, "server.key") };
  await copyFile(tls.certificate, files.ssl_cert_file);
  await copyFile(tls.key, files.ssl_key_file);
  await chmod(files.ssl_key_file, 0o600);
  await give(files.ssl_cert_file, files.ssl_key_file);
  return { ssl: "on", ...files };
}

async function give(...files: string[]): Promise<void> {
  for (const file of files) if (isRoot) await chown(file, OTHER_USER, OTHER_USER);
}
