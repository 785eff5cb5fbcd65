/** `service.ts [short] [hanging-work | late-work]`: a process with a server that its shutdown was not told of. Prints its URL, and each request. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { ClusterSystem } from "@rollcall/cluster";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";

const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.port = 0;
  settings.leadership.minimumMembers = 1;
});
await system.cluster.joined();
const [, , length, work] = process.argv;
const { closing, finished, waitUntil } = gracefulShutdown(system, {
  graceMs: length === "short" ? 1_000 : 600_000,
  drainMs: 0,
});
const hang = () => waitUntil(new Promise(() => {}), work);
if (work === "hanging-work") hang();
if (work === "late-work") void finished.then(hang);

const server = createServer(({ url }, response) => {
  console.log("requested");
  if (url === "/long-poll") closing.onabort = () => setTimeout(() => response.end(system.cluster.situation.code), 100);
});
await once(server.listen(0, "127.0.0.1"), "listening");
setInterval(() => {}, 1_000);
console.log(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
