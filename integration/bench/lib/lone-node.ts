import { type ClusterSettings, ClusterSystem, quietLogger } from "@rollcall/cluster";

/** Starts a cluster of one node in this process. */
export async function startLoneNode(configure: (settings: ClusterSettings) => void = () => {}): Promise<ClusterSystem> {
  const system = await ClusterSystem.start("bench", (settings) => {
    Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
    settings.logger = quietLogger;
    settings.leadership.minimumMembers = 1;
    settings.actors.callTimeoutMs = 60_000;
    configure(settings);
  });
  await system.cluster.joined();
  return system;
}
