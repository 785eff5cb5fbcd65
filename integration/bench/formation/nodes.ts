import { freePort } from "../../harness/ports.ts";
import { monotonicMs } from "../lib/clock.ts";
import type { Processes } from "../lib/processes.ts";
import type { Kind, Reached, Setup } from "./candidate.ts";
import type * as Node from "./node.ts";

const NODE = new URL("node.ts", import.meta.url);

/** Prepares several nodes of one kind, each in its own process. All modules are loaded before the first node starts. */
export async function prepareNodes(
  processes: Processes,
  kind: Kind,
  count: number,
  options?: Pick<Setup, "contacts" | "pingMs">,
) {
  const ports = await Promise.all(Array.from({ length: count }, freePort));
  const nodes = ports.map(() => processes.fork<typeof Node>(NODE));
  await Promise.all(nodes.map((node, index) => node.call.prepare(kind, { ports, index, ...options })));
  return {
    ports,
    pids: nodes.map(({ pid }) => pid),
    losses: async () => Math.max(...(await Promise.all(nodes.map((node) => node.call.losses())))),
    usage: () => Promise.all(nodes.map((node) => node.call.usage())),

    /**
     * Starts the nodes from `first` until `size` at once. Those before `first` already run.
     *
     * @returns milliseconds until the last node knows all others, and until it sees all of them up
     */
    async start(first: number, size: number): Promise<{ knownMs: number; upMs: number }> {
      const running = nodes.slice(0, first).map((node) => node.call.expect(size));
      const begun = monotonicMs();
      const starting = nodes.slice(first, size).map((node) => node.call.start(size));
      const times = await Promise.all([...running, ...starting]);
      const since = (what: keyof Reached) => Math.max(...times.map((time) => time[what])) - begun;
      return { knownMs: since("knownAt"), upMs: since("upAt") };
    },
  };
}
