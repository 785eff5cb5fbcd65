/**
 * `registry-keeper.js SERVERS`: runs a registry for the demo, and stops it when the process of the demo ends, even by
 * SIGKILL. The servers have process groups of their own, because Ctrl-C would stop them before the nodes withdraw.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import type { KeeperReport, KeptServers } from "./start-registry.js";

/** How long a server may take to stop before it is killed, in milliseconds. */
const STOP_LIMIT_MS = 3_000;
/** How many characters of a server's latest output are kept. */
const STDERR_LENGTH = 2_000;

const { servers, folder } = JSON.parse(process.argv[2] ?? "") as KeptServers;
/** The latest output of the server that ended first. */
let output: string | undefined;
let stopping = false;
const running = servers.map(({ program, args }) => {
  const server = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"], detached: true });
  let stderr = "";
  server.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-STDERR_LENGTH);
  });
  const over = () => {
    output ??= stderr.trim();
    void stop();
  };
  server.on("close", over).on("error", (error) => {
    stderr = error.message;
    over();
  });
  return server;
});

process.on("SIGINT", () => {});
process.on("SIGTERM", stop);
process.once("disconnect", stop);

/** Stops the servers in reverse order, because a server may need its backend to stop cleanly. */
async function stop(): Promise<void> {
  if (stopping) return;
  stopping = true;
  for (const server of running.toReversed()) await end(server);
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  const report: KeeperReport = { kind: "over", output: output ?? "" };
  if (process.connected) process.send?.(report, () => process.exit());
  else process.exit();
}

async function end(server: ChildProcess): Promise<void> {
  // A server that could not start has no pid.
  if (server.pid === undefined || server.exitCode !== null || server.signalCode !== null) return;
  const ended = once(server, "close");
  server.kill("SIGTERM");
  const limit = setTimeout(() => server.kill("SIGKILL"), STOP_LIMIT_MS);
  await ended;
  clearTimeout(limit);
}
