/** A node with a job for every second: `job-node.ts PORT [CONTACT…]`. Prints each run, and leaves on SIGTERM. */
import { ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { schedule } from "@rollcall/schedule";

const [port, ...contacts] = process.argv.slice(2);

const system = await ClusterSystem.start("jobs", (settings) => {
  settings.node.port = Number(port);
  settings.discovery = inMemoryDiscovery(contacts);
  settings.announce = false;
});
schedule(system, "tick", "* * * * * *", ({ scheduledAt }) => console.log(scheduledAt.getTime()));
process.once("SIGTERM", () => void system.shutdown());
await system.cluster.joined();
console.log("up");
