import { Processes } from "../lib/processes.ts";
import { verdicts } from "../lib/verdicts.ts";
import type * as Node from "./memory-node.ts";

const NODE = new URL("memory-node.ts", import.meta.url);
/** The measurement itself leaves this much: compiled code, and V8's data about it. */
const GROWTH_LIMIT_KB = 1_024;
const ACTORS = 100_000;

/** Measures the memory of an actor, and what the heap keeps after many calls. */
export async function measureMemory(calls: number, slack: number): Promise<void> {
  await using processes = new Processes();
  const node = processes.fork<typeof Node>(NODE, { flags: ["--expose-gc"] });
  const growthKb = await node.call.growthKb(calls);
  const bytesPerActor = await node.call.bytesPerActor(ACTORS);
  console.log(`\nmemory: ${ACTORS} actors, ${calls} calls between two nodes in one process`);
  verdicts.atMost("an actor without fields of its own", bytesPerActor, 1_024, " B");
  verdicts.atMost(`growth of the heap by ${calls} calls`, growthKb, GROWTH_LIMIT_KB / slack, " kB");
}
