import { readFileSync } from "node:fs";
import { run } from "../../harness/servers/run.ts";

/** Pins all threads of the processes to the first processor that this one may use. In a container that need not be 0. */
export async function pin(pids: readonly number[]): Promise<void> {
  const processor = /^Cpus_allowed_list:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1] ?? "0";
  for (const pid of pids) await run(["taskset", "--all-tasks", "--cpu-list", "--pid", processor, String(pid)]);
}
