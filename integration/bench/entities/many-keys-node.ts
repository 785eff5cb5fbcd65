/** One node: how fast entities start, and the memory that each takes. Needs `--expose-gc`. */
import { entities } from "@rollcall/entities";
import { order } from "../calls/candidate.ts";
import { Desk } from "../calls/candidates/rollcall.ts";
import { heapBytes } from "../lib/heap.ts";
import { startNode } from "../lib/start-node.ts";

const KEYS = 100_000;
const IN_FLIGHT = 1_000;

const system = await startNode([], (settings) => {
  settings.leadership.minimumMembers = 1;
});
const desks = entities(system).host("desk", Desk);
await system.cluster.joined();

/** Calls each of several keys once. */
async function callAll(name: string, count: number): Promise<void> {
  for (let first = 0; first < count; first += IN_FLIGHT) {
    await Promise.all(
      Array.from({ length: IN_FLIGHT }, (_, at) => desks.get(`${name}-${first + at}`).place(order(at))),
    );
  }
}

export async function measure(): Promise<{ keysPerSecond: number; bytesPerEntity: number }> {
  await callAll("warm", IN_FLIGHT);
  const before = await heapBytes();
  const begun = performance.now();
  await callAll("desk", KEYS);
  const seconds = (performance.now() - begun) / 1_000;
  const bytesPerEntity = ((await heapBytes()) - before) / KEYS;
  return { keysPerSecond: KEYS / seconds, bytesPerEntity };
}
