/** One node with many stored keys, in a child process. */
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { type EntityRefs, entities } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import { startNode } from "./documents.ts";
import { type Document, documentOf } from "./workload.ts";

export { heapBytes } from "../lib/heap.ts";

const CALLERS = 256;

class Stored extends DistributedActor.with("write") {
  write(document: Document): void {
    this.context.storage.set("document", document);
  }
}

let system: ClusterSystem;
let documents: EntityRefs<Stored>;

export async function start(url: string, tablePrefix: string): Promise<void> {
  system = await startNode();
  documents = entities(system).host("document", { actor: Stored, store: postgresStore({ url, tablePrefix }) });
  await system.cluster.joined();
}

/** Starts an entity for each number, which writes a document. */
export async function write(from: number, to: number): Promise<void> {
  let next = from;
  const caller = async () => {
    while (next < to) await documents.get(`書類-${next}`).write(documentOf(next++));
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
}

export async function countKeys(): Promise<number> {
  let count = 0;
  for await (const _ of documents.keys()) count++;
  return count;
}

export function leave(): Promise<void> {
  return system.shutdown();
}
