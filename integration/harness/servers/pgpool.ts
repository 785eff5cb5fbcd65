import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort } from "../ports.ts";
import type { FindProgramOptions } from "./find-program.ts";
import { findProgramSet, type ProgramSet } from "./install/debian-server.ts";
import { ADMIN, type PostgresServer } from "./postgres.ts";
import { ServerProcess } from "./server-process.ts";

export type Pgpool = ProgramSet<"pgpool">;

/** @throws Error if Pgpool-II is not available, with the reason */
export function findPgpool(options?: FindProgramOptions): Promise<Pgpool> {
  return findProgramSet(
    {
      name: "pgpool",
      paths: { pgpool: "usr/sbin/pgpool" },
      versionArguments: ["--version"],
      packages: ["pgpool2", "libpgpool2", "libmemcached11", "libhashkit2", "libldap-2.5-0", "libpq5", "libsasl2-2"],
    },
    options,
  );
}

/**
 * Starts Pgpool-II in the mode for streaming replication. It finds the primary among the servers itself.
 *
 * @param reader gets all statements that Pgpool-II balances
 * @returns its port, and the process
 */
export async function startPgpool({ programs, env }: Pgpool, servers: readonly PostgresServer[], reader = servers[0]) {
  const port = await freePort();
  const process = await ServerProcess.start("pgpool", async (folder) => {
    const [file, administrators] = [join(folder, "pgpool.conf"), join(folder, "pcp.conf")];
    const settings = Object.entries({
      backend_clustering_mode: "streaming_replication",
      listen_addresses: "127.0.0.1",
      port,
      pcp_listen_addresses: "",
      socket_dir: folder,
      pcp_socket_dir: folder,
      logdir: folder,
      pid_file_name: join(folder, "pid"),
      num_init_children: 24,
      load_balance_mode: "on",
      allow_sql_comments: "on",
      disable_load_balance_on_write: "off",
      // Then it takes all other functions for reads.
      write_function_list: "nextval,setval",
      sr_check_user: ADMIN.name,
      sr_check_period: 0,
    });
    for (const [at, server] of servers.entries()) {
      settings.push([`backend_hostname${at}`, "127.0.0.1"], [`backend_port${at}`, server.port]);
      settings.push([`backend_weight${at}`, server === reader ? 1 : 0]);
    }
    await writeFile(file, settings.map(([name, value]) => `${name} = '${value}'\n`).join(""));
    await writeFile(join(folder, "pool_passwd"), `${ADMIN.name}:TEXT${ADMIN.secret}\n`);
    await writeFile(administrators, "");
    return {
      command: [programs.pgpool, "-n", "-f", file, "-F", administrators],
      env,
      ready: (child) => child.line((line) => line.includes("successfully started")),
    };
  });
  return { port, process };
}
