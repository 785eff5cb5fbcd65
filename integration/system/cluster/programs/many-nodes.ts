/**
 * A cluster of many nodes in one process: `many-nodes.ts HOST COUNT`, on ports from 7337. Prints a line when all are
 * up.
 */
import { ClusterSystem } from "@rollcall/cluster";

const [host = "", count] = process.argv.slice(2);
const systems: ClusterSystem[] = [];
for (let port = 7337; port < 7337 + Number(count); port++) {
  const system = await ClusterSystem.start("orders", (settings) => {
    Object.assign(settings.node, { host, port });
    settings.insecure = true;
  });
  if (port > 7337) await system.cluster.join(`${host}:7337`);
  systems.push(system);
}
await Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: systems.length })));
console.log("listening");
