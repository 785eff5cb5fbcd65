/** One process of a cluster. It owns entities, or has the role `direct` and one plain actor. */
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { startNode } from "../lib/start-node.ts";

/** The name of the plain actor. */
export const DIRECT = "direct";

/** Counts, and hands its count over. */
export class Counter extends DistributedActor.with("add") {
  #count = 0;

  onActivate(count = 0): void {
    this.#count = count;
  }

  onPassivate(): number {
    return this.#count;
  }

  add(): number {
    return ++this.#count;
  }
}

let system: ClusterSystem;

/** @returns the node, after it has joined */
export async function join(role: "host" | typeof DIRECT, port: number, contacts: readonly string[]): Promise<string> {
  system = await startNode(contacts, (settings) => {
    settings.node.port = port;
  });
  if (role === DIRECT) system.spawn({ actor: Counter, name: DIRECT });
  else entities(system).host("counter", Counter);
  await system.cluster.joined();
  return String(system.cluster.self);
}

/** Leaves the cluster, as in a deployment. */
export async function leave(): Promise<void> {
  await system.shutdown();
}
