import { type ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { staticDiscovery } from "@rollcall/static";

/** Starts a node on a free port, with default settings. @param contacts addresses of nodes to join */
export function startNode(
  contacts: readonly string[] = [],
  configure?: (settings: ClusterSettings) => void,
): Promise<ClusterSystem> {
  return ClusterSystem.start("bench", (settings) => {
    settings.node.port = 0;
    if (contacts.length > 0) settings.discovery = staticDiscovery(contacts);
    configure?.(settings);
  });
}

/** Also waits until the node has joined. */
export async function joinNode(...args: Parameters<typeof startNode>): Promise<ClusterSystem> {
  const system = await startNode(...args);
  await system.cluster.joined();
  return system;
}
