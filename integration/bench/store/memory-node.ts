/** One node with the default limits of memory and a type for each kind of content, in a child process. */
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, type DurableStorage } from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import { type EntityRefs, entities, workers } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import { startNode } from "../lib/start-node.ts";

export { heapBytes } from "../lib/heap.ts";

const CALLERS = 256;
const WITHOUT_STORE = ["session", "limiter"];
const CONTENTS: Record<string, (storage: DurableStorage, at: number) => unknown> = {
  missing: (storage) => storage.get("count"),
  number: (storage, at) => storage.set("count", at),
  list: (storage) => storage.list("notices").append("New terms"),
  alarm: (storage) => storage.setAlarm("expire", Date.now() + 86_400_000),
  japanese: (storage, at) => storage.set("text", `${"利用規約。".repeat(100)}${at}`),
  objects: (storage, at) =>
    storage.set(
      "items",
      Array.from({ length: 20 }, (_, id) => ({ id, tags: [at] })),
    ),
};

class InField extends DistributedActor.with("visit") {
  last = 0;

  visit(_type: string, at: number): void {
    this.last = at;
  }
}

class Stored extends InField {
  override visit(type: string, at: number): void {
    CONTENTS[type]?.(this.context.storage, at);
  }

  onAlarm(): void {}
}

class Idle extends DistributedActor.with() {
  async run(): Promise<void> {}
}

let system: ClusterSystem;
let store: Store;
const hosted = new Map<string, EntityRefs<InField>>();
let next = 0;

/** @returns the types */
export async function start(url: string, tablePrefix: string): Promise<Record<"stored" | "all", string[]>> {
  system = await startNode([], (settings) => {
    settings.leadership.minimumMembers = 1;
    // The verdicts rest on memory, also on a busy machine.
    settings.actors.callTimeoutMs = 60_000;
  });
  store = postgresStore({ url, tablePrefix });
  const stored = Object.keys(CONTENTS);
  for (const type of stored) hosted.set(type, entities(system).host(type, { actor: Stored, store }));
  for (const type of WITHOUT_STORE) hosted.set(type, entities(system).host(type, { actor: InField }));
  await system.cluster.joined();
  return { stored, all: [...hosted.keys()] };
}

/** Calls so many new keys. The types take turns. */
export async function visit(types: readonly string[], keys: number): Promise<void> {
  const end = next + keys;
  const caller = async () => {
    while (next < end) {
      const type = types[next % types.length] as string;
      await hosted.get(type)?.get(`user-${next}`).visit(type, next++);
    }
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
}

export type Kind = "entities" | "workers";

/** Hosts further types, and resolves when the store has responded for each of them. */
export async function hostTypes(kind: Kind, names: readonly string[]): Promise<void> {
  const host = (name: string) =>
    kind === "entities"
      ? entities(system).host(name, { actor: Stored, store })
      : workers(system).host(name, { actor: Idle, store });
  await Promise.all(names.map((name) => Array.fromAsync(host(name).keys())));
}

export async function stopTypes(kind: Kind, names: readonly string[]): Promise<void> {
  await Promise.all(names.map((name) => (kind === "entities" ? entities : workers)(system).stop(name)));
}

export function countedBytes(): number {
  return system.cluster.explain().actors?.storage?.live?.bytes ?? 0;
}
