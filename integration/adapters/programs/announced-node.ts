/** `announced-node.ts NAME`: a node of its own, whose HTTP server responds with the name, and is listed in Consul as `carts`. */
import { createServer } from "node:http";
import { ClusterSystem } from "@rollcall/cluster";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { consulDiscovery } from "@rollcall/consul";
import { announceServer } from "@rollcall/core/traffic";

const name = String(process.argv[2]);
const system = await ClusterSystem.start(name, (settings) => {
  settings.node.port = 0;
  settings.leadership.minimumMembers = 1;
});
const server = createServer((_, response) => response.end(name)).listen(0, "127.0.0.1");
// Traefik applies at most one change of its configuration in 2 s.
gracefulShutdown(system, { servers: [server], graceMs: 30_000, drainMs: 8_000 });
await system.cluster.joined();
await announceServer(server, consulDiscovery({ service: "carts" }));
