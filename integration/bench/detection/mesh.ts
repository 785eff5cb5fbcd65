import { setTimeout as sleep } from "node:timers/promises";
import { monotonicMs } from "../lib/clock.ts";
import type { Child, Processes } from "../lib/processes.ts";
import type { Kind } from "./candidate.ts";
import type * as Node from "./node.ts";

const NODE = new URL("node.ts", import.meta.url);
/** Time for gossip to settle after the cluster has formed. */
const SETTLE_MS = 1_500;

/** Starts processes that all know each other. */
export async function startMesh(processes: Processes, kind: Kind, size: number) {
  const nodes = Array.from({ length: size }, () => processes.fork<typeof Node>(NODE));
  const ports: number[] = [];
  for (const node of nodes) ports.push(await node.call.start(kind, ports, size));
  await Promise.all(nodes.map((node) => node.call.whole()));
  await sleep(SETTLE_MS);
  return {
    /** Sends a signal to one process. @returns milliseconds until the last of the others detects the loss */
    async lose(index: number, signal: "SIGKILL" | "SIGSTOP"): Promise<number> {
      const victim = nodes[index] as Child;
      const others = nodes.toSpliced(index, 1);
      const losses = Promise.all(others.map((other) => other.call.nextLoss(ports[index] as number)));
      await Promise.all(others.map((other) => other.ready()));
      const begun = monotonicMs();
      victim.signal(signal);
      const lastAt = Math.max(...(await losses));
      // A stopped process cannot exit.
      victim.signal("SIGKILL");
      return lastAt - begun;
    },

    /** Blocks the event loop of one process. @returns how many members were downed because of that */
    async stall(index: number, ms: number, afterwardsMs: number): Promise<number> {
      await nodes[index]?.call.stall(ms);
      await sleep(afterwardsMs);
      const downed = await Promise.all(nodes.map((node) => node.call.downedMembers()));
      return downed.reduce((sum, count) => sum + count);
    },
  };
}
