/**
 * Two workers serve the management as on the page about PM2: `shared-management.ts PORT`. Ends the first worker, as
 * `pm2 scale` does. Prints the own URL of the second worker, and `/targets` of the shared port.
 */
import cluster from "node:cluster";
import { once } from "node:events";
import { ClusterSystem } from "@rollcall/cluster";
import { managementServer } from "@rollcall/management";

const port = Number(process.argv[2]);

if (cluster.isPrimary) {
  const first = cluster.fork();
  await once(first, "message");
  const second = cluster.fork();
  const [url] = await once(second, "message");
  first.send("over");
  await once(first, "exit");
  const groups = await (await fetch(`http://127.0.0.1:${port}/targets`)).json();
  console.log(JSON.stringify({ groups, url }));
  second.send("over");
} else {
  const system = await ClusterSystem.start("workers", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
  });
  const { url } = await managementServer(system, { port: 0 });
  await managementServer(system, { port });
  await system.cluster.joined();
  process.send?.(url);
  await once(process, "message");
  await system.shutdown();
  process.disconnect?.();
}
