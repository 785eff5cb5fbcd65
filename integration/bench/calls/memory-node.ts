/** Two nodes in one process: measures the heap with many actors, and after many calls. Needs `--expose-gc`. */
import { heapBytes } from "../lib/heap.ts";
import { joinNode, startNode } from "../lib/start-node.ts";
import { order } from "./candidate.ts";
import { Desk } from "./candidates/rollcall.ts";

/** Enough calls to compile the code and grow the buffers to their final size. */
const WARM_UP = 100_000;
const IN_FLIGHT = 1_024;

const server = await startNode();
const client = await joinNode([server.cluster.self.address]);
const ref = client.resolve(Desk, String(server.spawn(Desk)));

export async function growthKb(calls: number): Promise<number> {
  await makeCalls(WARM_UP);
  const before = await heapBytes();
  await makeCalls(calls);
  // Warm-up leaves garbage too, so the heap can shrink. That counts as no growth.
  return Math.max(0, (await heapBytes()) - before) / 1_024;
}

export async function bytesPerActor(actors: number): Promise<number> {
  const without = await heapBytes();
  // Keep the references, as an application would.
  const desks = Array.from({ length: actors }, () => server.spawn(Desk));
  return ((await heapBytes()) - without) / desks.length;
}

async function makeCalls(count: number): Promise<void> {
  let left = count;
  const caller = async () => {
    while (left-- > 0) await ref.place(order(left));
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, caller));
}
