import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { freePort } from "../../harness/ports.ts";
import type { Processes } from "../lib/processes.ts";

const PROJECT = join(import.meta.dirname, "project");

/** Starts each candidate in a process of its own. @returns their HTTP ports, by name */
export async function startCandidates(processes: Processes, url: string, withPeers: boolean) {
  const fork = (label: string) =>
    processes.fork<typeof import("./node.ts")>(new URL("node.ts", import.meta.url), { label }).call;
  const ports = {
    "HTTP alone": await fork("HTTP alone").httpAlone(),
    pg: await fork("pg").plainPg(url),
    Rollcall: await fork("Rollcall").rollcall(url),
  };
  if (!withPeers) return ports;
  installPeers();
  return {
    ...ports,
    "Effect's cluster": await startEffect(processes, url),
    "Durable Objects": await startWorkerd(processes),
  };
}

export function installPeers(): void {
  const install = ["install", "--no-save", "--prefer-offline", "--ignore-scripts", "--prefix", PROJECT];
  // `npm run` passes on the settings of the repository, which leave out peer dependencies.
  execFileSync("npm", [...install, "--legacy-peer-deps=false"], { stdio: "inherit" });
}

export async function startEffect(processes: Processes, url: string): Promise<number> {
  const effect = processes.fork<{ start(url: string, runnerPort: number): number }>(
    new URL("project/effect-cluster.ts", import.meta.url),
  );
  return effect.call.start(url, await freePort());
}

/** @param disk a folder for the objects that outlasts the process. Default: a temporary one */
export async function startWorkerd({ servers }: Processes, disk?: string): Promise<number> {
  const program: string = createRequire(join(PROJECT, "package.json"))("workerd").default;
  const folder = disk ?? (await mkdtemp(join(tmpdir(), "rollcall-workerd-")));
  const flags = ["serve", "workerd.capnp", `--directory-path=disk=${folder}`, "--control-fd=3"];
  const child = spawn(program, flags, { cwd: PROJECT, stdio: ["ignore", "ignore", "inherit", "pipe"] });
  const exited = once(child, "exit");
  process.on("exit", () => child.kill("SIGKILL"));
  servers.defer(async () => {
    child.kill("SIGKILL");
    await exited;
    if (disk === undefined) await rm(folder, { recursive: true });
  });
  for await (const event of child.stdio[3] as Readable) return JSON.parse(String(event)).port;
  throw new Error("workerd has ended before it listened.");
}
