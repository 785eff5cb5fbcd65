import type { Processes } from "../lib/processes.ts";

/** A process for Rollcall or for `pg`, behind HTTP. */
export function forkService(processes: Processes, label: string) {
  const module = new URL("../histories/node.ts", import.meta.url);
  return processes.fork<typeof import("../histories/node.ts")>(module, { label }).call;
}
