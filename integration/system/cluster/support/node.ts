import { type ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { onTestFinished } from "vitest";
import { IN_TIME_MS } from "../../../harness/timeouts.ts";

/** How long to wait for an expected event on a busy machine. */
export const IN_TIME = { timeoutMs: IN_TIME_MS } as const;

/** Starts a node of the system `orders` on a free port, and shuts it down after the test. */
export async function startNode(configure: (settings: ClusterSettings) => void = () => {}): Promise<ClusterSystem> {
  const system = await ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    configure(settings);
  });
  onTestFinished(() => system.shutdown());
  return system;
}

/** Starts a node that knows these addresses, and is not announced. */
export function startNodeThatKnows(
  addresses: readonly string[],
  configure: (settings: ClusterSettings) => void = () => {},
): Promise<ClusterSystem> {
  return startNode((settings) => {
    settings.discovery = inMemoryDiscovery(addresses);
    settings.announce = false;
    configure(settings);
  });
}

/** Starts a cluster of this size, in which all nodes are up. Each knows the first. */
export async function startCluster(
  size: number,
  configure?: (settings: ClusterSettings) => void,
): Promise<ClusterSystem[]> {
  const first = await startNode(configure);
  const systems = [first];
  while (systems.length < size) systems.push(await startNodeThatKnows([first.cluster.self.address], configure));
  await allUp(systems);
  return systems;
}

/** Resolves when each of these systems sees all of them up. */
export async function allUp(systems: readonly ClusterSystem[]): Promise<void> {
  await Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: systems.length, ...IN_TIME })));
}
