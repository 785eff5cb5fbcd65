import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import type { FindProgramOptions } from "../find-program.ts";
import { findProgramSet, type ProgramSet } from "../install/debian-server.ts";
import { answers, ServerProcess } from "../server-process.ts";

export type Nginx = ProgramSet<"nginx">;

/** @throws Error if nginx is not available, with the reason */
export function findNginx(options?: FindProgramOptions): Promise<Nginx> {
  return findProgramSet(
    { name: "nginx", paths: { nginx: "usr/sbin/nginx" }, versionArguments: ["-v"], packages: ["nginx"] },
    options,
  );
}

/**
 * Starts nginx as one process, with its files in a folder of its own.
 *
 * @param http the content of the block `http`: upstreams, and a server that listens on `port` of 127.0.0.1
 */
export function startNginx({ programs, env }: Nginx, port: number, http: string): Promise<ServerProcess> {
  return ServerProcess.start("nginx", async (folder) => {
    const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
    const config = [
      "daemon off; master_process off; pid nginx.pid; error_log stderr warn;",
      "events { worker_connections 4096; }",
      `http { access_log off; ${paths.join(" ")}\n${http}\n}`,
    ];
    await writeFile(join(folder, "nginx.conf"), config.join("\n"));
    return {
      command: [programs.nginx, "-p", folder, "-e", "stderr", "-c", "nginx.conf"],
      env,
      ready: (_child, signal) => answers(() => accepts(port), signal),
    };
  });
}

async function accepts(port: number): Promise<void> {
  const socket = connect(port, "127.0.0.1");
  await once(socket, "connect");
  socket.destroy();
}
