/** One process of a service whose release can be broken. It runs with Rollcall, or as a stateless service without it. */
import { createServer } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { sqliteBackend } from "@rollcall/sqlite";
import { readSetup } from "../../../harness/processes/parent.ts";
import type { PaymentsSetup } from "../setup.ts";

const DRAIN_MS = 3_000;
const { http, isBroken, management, path, version } = readSetup<PaymentsSetup>();

function charge(): void {
  if (!isBroken) return;
  console.log("the broken release has got work");
  throw new Error("the URL of the payment service is wrong");
}

class Order extends DistributedActor.with("pay") {
  pay(): void {
    charge();
    this.context.storage.set("paidAt", this.context.now());
  }
}

function serve(pay: () => Promise<void>) {
  return createServer((_, response) => {
    pay().then(
      () => response.end(),
      (error) => response.writeHead(500).end(String(error)),
    );
  }).listen(http, "127.0.0.1");
}

if (path === undefined) {
  let isStopping = false;
  const server = serve(async () => charge());
  server.prependListener("request", (_, response) => isStopping && response.setHeader("connection", "close"));
  createServer((_, response) => {
    response.writeHead(isBroken || isStopping ? 503 : 200).end(isBroken ? "CHECK_FAILED" : "");
  }).listen(management, "127.0.0.1");
  process.once("SIGTERM", async () => {
    isStopping = true;
    await pause(DRAIN_MS);
    server.close(() => process.exit());
  });
} else {
  const system = await ClusterSystem.start("shop", (settings) => {
    settings.backend = sqliteBackend({ path });
    Object.assign(settings.node, { port: 0, version });
  });
  await managementServer(system, { port: management, ready: { payments: () => !isBroken } });
  const orders = entities(system).host("order", { actor: Order, store: true });
  schedule(system, "invoices", "* * * * * *", charge, { store: true });
  let requests = 0;
  const server = serve(() => orders.get(`${requests++ % 200}`).pay());
  gracefulShutdown(system, { servers: [server], graceMs: 60_000, drainMs: DRAIN_MS });
}
