/** Shuts down during a request and an event stream, and prints what their client and the report say. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { ClusterSystem } from "@rollcall/cluster";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";

const system = await ClusterSystem.start("runtimes", (settings) => {
  settings.node.port = 0;
  settings.leadership.minimumMembers = 1;
});
const server = createServer(async ({ url }, response) => {
  if (url === "/events") return void response.writeHead(200, { "content-type": "text/event-stream" }).write(":\n\n");
  // The shutdown ends the stream after it has closed the port.
  await events.text();
  response.end("x".repeat(10_000_000));
});
const shutdown = gracefulShutdown(system, { servers: [server], graceMs: 60_000, drainMs: 0, streamsMs: 1_000 });
await once(server.listen(0, "127.0.0.1"), "listening");
const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
const events: Response = await fetch(`${origin}/events`);
const body = fetch(origin).then((response) => response.text());
await once(server, "request");
const report = await shutdown.stop();
console.log(JSON.stringify({ ...report, bytes: (await body).length, isListening: server.listening }));
