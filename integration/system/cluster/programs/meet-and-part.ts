/** Two nodes in one process that form a cluster and shut down. The process has to end without `process.exit()`. */
import { ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";

const discovery = inMemoryDiscovery();
const start = () =>
  ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.discovery = discovery;
  });
const systems = [await start(), await start()];
await Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: 2, timeoutMs: 60_000 })));
console.log("both are up");

await Promise.all(systems.map((system) => system.shutdown()));
const left = process.getActiveResourcesInfo().filter((resource) => resource !== "PipeWrap");
console.log(`both have shut down, remaining resources: ${JSON.stringify(left)}`);
