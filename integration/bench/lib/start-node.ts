import { type ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { staticDiscovery } from "@rollcall/static";
import { SECRET } from "./secret.ts";

/** Starts a node on a free port, with a secret and otherwise default settings. @param contacts addresses of nodes to join */
export function startNode(
  contacts: readonly string[] = [],
  configure?: (settings: ClusterSettings) => void,
): Promise<ClusterSystem> {
  return ClusterSystem.start("bench", (settings) => {
    settings.node.port = 0;
    settings.secret = SECRET;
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
