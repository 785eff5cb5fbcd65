/**
 * Runs as three workers of node:cluster, as PM2 starts them: `workers.ts PORT MULTICAST_PORT`. Each worker is a node,
 * and discovers the others by multicast DNS on loopback. Prints for each how many nodes it sees and the URL of its
 * management, or its error.
 */
import cluster from "node:cluster";
import { once } from "node:events";
import { ClusterSystem } from "@rollcall/cluster";
import { managementServer } from "@rollcall/management";
import { mdnsDiscovery } from "@rollcall/mdns";

const [port, multicastPort] = process.argv.slice(2).map(Number);

async function run(): Promise<void> {
  const workers = Array.from({ length: 3 }, () => cluster.fork());
  const exits = workers.map((worker) => once(worker, "exit"));
  for (const [line] of await Promise.all(workers.map((worker) => once(worker, "message")))) console.log(line);
  // Only now, because another worker could take a released port.
  for (const worker of workers) worker.send("over");
  await Promise.all(exits);
}

async function work(): Promise<void> {
  const over = once(process, "message");
  await using discovery = mdnsDiscovery({
    service: "workers",
    interfaces: ["127.0.0.1"],
    port: multicastPort as number,
  });
  try {
    await using system = await ClusterSystem.start("workers", (settings) => {
      settings.node.port = port as number;
      settings.discovery = discovery;
    });
    // A single node stays in the status joining.
    const wanted = port === 0 ? ({ atLeast: 3 } as const) : ({ atLeast: 1, status: "joining" } as const);
    await using management = await managementServer(system, { port: 0 });
    process.send?.(`sees ${(await system.cluster.waitFor(wanted)).length} at ${management.url}`);
    await over;
  } catch (error) {
    process.send?.(String(error));
    await over;
  }
}

await (cluster.isPrimary ? run() : work());
process.disconnect?.();
