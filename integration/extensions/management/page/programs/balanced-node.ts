/**
 * One node of a service that mounts the management in its own server: `balanced-node.ts SETUP`. It emits when it is up,
 * and when it begins to lead.
 */

import { once } from "node:events";
import { createServer } from "node:http";
import { ClusterSystem } from "@rollcall/cluster";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { inMemoryDiscovery } from "@rollcall/core";
import { managementHandler } from "@rollcall/management";
import { emitSync, readSetup } from "../../../../harness/processes/parent.ts";
import type { BalancedEvent, BalancedSetup } from "../support/balanced-cluster.ts";
import { TOKEN } from "../support/node.ts";

const { contacts, httpPort, port } = readSetup<BalancedSetup>();
const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.port = port;
  settings.discovery = inMemoryDiscovery(contacts);
  settings.announce = false;
});
const events = system.cluster.events[Symbol.asyncIterator]();
const server = createServer(managementHandler(system, { token: TOKEN, path: "/cluster" }));
gracefulShutdown(system, { servers: [server], drainMs: 0 });
await once(server.listen(httpPort, "127.0.0.1"), "listening");

const { self } = system.cluster;
const isUp = (status: string | undefined) => status === "up";
let status = system.cluster.membership.get(self.id)?.status;
let leads = false;
for (let { value: event } = await events.next(); event !== undefined; { value: event } = await events.next()) {
  const led = leads && isUp(status);
  if (event.kind === "snapshot") leads = event.leader?.node.id === self.id;
  if (event.kind === "leadership") leads = event.to?.node.id === self.id;
  if (event.kind === "membership" && event.member.node.id === self.id) status = event.to;
  if (isUp(status)) emitSync<BalancedEvent>({ kind: "up" });
  if (!led && leads && isUp(status)) emitSync<BalancedEvent>({ kind: "leads", at: Date.now() });
}
