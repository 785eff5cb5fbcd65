/** The program of one process of the chat. It exits when it has left, or soon after the demo's own process has ended. */

import { join } from "node:path";
import { ClusterSystem } from "@rollcall/cluster";
import { entities } from "@rollcall/entities";
import { sqliteStore } from "@rollcall/sqlite";
import { openDiscovery } from "../../discovery/open-discovery.js";
import { runSupervised, sendReport } from "../../node/supervised-run.js";
import type { ReportBody, RoomsOrder, StartOrder } from "../messages.js";
import { ChatServer } from "./chat-server.js";
import { Room } from "./room.js";

const report: (body: ReportBody) => void = sendReport;
const leaving = new AbortController();
const { promise: opened, resolve: open } = Promise.withResolvers<void>();

// A terminal sends Ctrl-C to every process. The demo decides when this one leaves.
process.on("SIGINT", () => {});
process.on("SIGTERM", () => leaving.abort());
process.on("message", (order: RoomsOrder) => {
  if (order.kind === "start") void run(order);
  else if (order.kind === "open") open();
  else leaving.abort();
});

function run(order: StartOrder): Promise<void> {
  return runSupervised(order.discovery, {
    run: () => serve(order),
    leave: () => leaving.abort(),
    failed: (message) => report({ event: "failed", message }),
  });
}

/** Resolves when this process has left the cluster. */
async function serve({ discovery: plan, name, processes }: StartOrder): Promise<void> {
  await using discovery = await openDiscovery(plan);
  await using store = sqliteStore({ path: join(plan.folder, "rooms.db") });
  await using system = await ClusterSystem.start("rooms", (settings) => {
    settings.node.host = "127.0.0.1";
    settings.node.port = 0;
    settings.discovery = discovery;
  });
  report({ event: "listening", address: system.cluster.self.address, pid: process.pid });
  const rooms = entities(system).host("room", { actor: Room, store, handsOverCache: true }, { process: name, report });
  const { signal } = leaving;
  const left = new Promise((resolve) => signal.addEventListener("abort", resolve));
  try {
    await system.cluster.joined({ signal });
    await system.cluster.waitFor({ atLeast: processes.length, signal });
  } catch (error) {
    if (signal.aborted) return;
    throw error;
  }
  await using server = await ChatServer.start(name, processes, rooms);
  report({ event: "ready", port: server.port });
  void opened.then(() => server.views.follow(system, rooms, signal));
  await Promise.race([left, system.terminated]);
}
