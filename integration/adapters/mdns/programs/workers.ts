/** Two workers of node:cluster that announce and browse. Prints a line of JSON for each listing, and for each end. */
import cluster from "node:cluster";
import { mdnsDiscovery } from "@rollcall/mdns";

const say = (line: object) => console.log(JSON.stringify(line));

if (cluster.isPrimary) {
  for (const [id, port] of Object.entries({ one: 7001, two: 7002 })) cluster.fork({ ID: id, PORT: port });
  cluster.on("exit", (_, code) => say({ exited: code }));
} else {
  const { ID: id = "", PORT } = process.env;
  const discovery = mdnsDiscovery({ service: "orders" });
  await discovery.announce({ host: "0.0.0.0", port: Number(PORT), id });
  for await (const listing of discovery.subscribe()) say({ id, ids: listing.map((instance) => instance.id).sort() });
}
