import { type ClusterSystem, SWIM_PRESETS } from "@rollcall/cluster";
import { staticDiscovery } from "@rollcall/static";
import { startNode } from "../lib/start-node.ts";
import type { Kind, Observer } from "./candidate.ts";

export async function start(
  preset: Kind,
  contacts: readonly number[],
  size: number,
  observer: Observer,
): Promise<number> {
  const system = await startNode([], (settings) => {
    settings.discovery = staticDiscovery(contacts.map((port) => ({ host: "127.0.0.1", port })));
    if (preset === "local") settings.failureDetector = { ...SWIM_PRESETS.local };
  });
  void watch(system, size, observer);
  return system.cluster.self.port;
}

async function watch({ cluster }: ClusterSystem, size: number, observer: Observer): Promise<void> {
  for await (const event of cluster.events) {
    if (event.kind === "reachability" && event.member.reachability === "unreachable")
      observer.lost(event.member.node.port);
    if (event.kind === "membership" && event.to === "down") observer.downed();
    const well = cluster.membership.withStatus("up").filter(({ reachability }) => reachability === "reachable");
    if (well.length === size && cluster.membership.size === size) observer.whole();
  }
}
