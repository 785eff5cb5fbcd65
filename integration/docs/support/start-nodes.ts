import { ClusterSystem, noDowning } from "@rollcall/cluster";
import type { Cleanup } from "../../harness/cleanup.ts";

/** Starts a cluster of real nodes on loopback, all in this process. They are up when this resolves. */
export async function startNodes(count: number, onEnd: Cleanup): Promise<ClusterSystem[]> {
  const systems: ClusterSystem[] = [];
  for (let at = 0; at < count; at++) systems.push(await startNode(systems[0], onEnd));
  await Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: count })));
  return systems;
}

/** Starts one more node. @param contact a node of its cluster, if there is one */
async function startNode(contact: ClusterSystem | undefined, onEnd: Cleanup): Promise<ClusterSystem> {
  const system = await ClusterSystem.start("guide", (settings) => {
    settings.node.port = 0;
    // On a busy machine, all nodes of this process can pause for seconds. No test here lets one crash.
    settings.downing = noDowning();
  });
  onEnd(() => system.shutdown());
  if (contact === undefined) return system;
  await system.cluster.join(contact.cluster.self);
  await system.cluster.joined();
  return system;
}
