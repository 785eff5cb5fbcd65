import { ClusterSystem } from "@rollcall/cluster";
import { staticDiscovery } from "@rollcall/static";
import { SECRET } from "../lib/secret.ts";
import type { BenchNode, Setup } from "./candidate.ts";

const FRAME_HEADER_BYTES = 4;

let system: ClusterSystem | undefined;
let up = 0;
let losses = 0;

export const node: BenchNode = {
  onChange: () => {},
  known: () => system?.cluster.membership.size ?? 0,
  up: () => up,
  losses: () => losses,
  traffic: () => {
    if (system === undefined) return { bytes: 0, frames: 0, connections: 0 };
    const { sentBytes, sentFrames, open } = system.cluster.explain().associations;
    return { bytes: sentBytes + FRAME_HEADER_BYTES * sentFrames, frames: sentFrames, connections: open };
  },
  async start({ ports, index, contacts = 1 }: Setup) {
    system = await ClusterSystem.start("bench", (settings) => {
      settings.node.port = ports[index] as number;
      settings.secret = SECRET;
      settings.discovery = staticDiscovery(ports.slice(0, contacts).map((port) => ({ host: "127.0.0.1", port })));
    });
    void watch(system);
  },
};

async function watch({ cluster }: ClusterSystem): Promise<void> {
  for await (const event of cluster.events) {
    if (event.kind === "snapshot") up = event.membership.withStatus("up").length;
    if (event.kind === "membership" && event.to === "up") up++;
    if (event.kind === "membership" && event.to === "down") losses++;
    if (event.kind === "reachability" && event.member.reachability === "unreachable") losses++;
    node.onChange();
  }
}
