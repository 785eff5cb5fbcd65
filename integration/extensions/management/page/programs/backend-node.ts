/** One node on a database with a version, singletons and entities, which it keeps calling: `backend-node.ts SETUP`. */

import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { readSetup } from "../../../../harness/processes/parent.ts";
import { type BackendSetup, TOKEN } from "../support/node.ts";

class Counter extends DistributedActor.with("add", "audit") {
  add(): void {
    this.context.storage.set("count", (this.context.storage.get<number>("count") ?? 0) + 1);
  }

  audit(): void {
    this.add();
  }
}

/** Loads only the driver that the node needs. */
async function backendAt(url: string) {
  if (url.startsWith("mysql:")) return (await import("@rollcall/mysql")).mysqlBackend({ url });
  if (url.startsWith("mongodb:")) return (await import("@rollcall/mongodb")).mongodbBackend({ url });
  return (await import("@rollcall/postgres")).postgresBackend({ url });
}

const { hasJob, httpPort, url } = readSetup<BackendSetup>();
const backend = await backendAt(url);
const system = await ClusterSystem.start("shop", (settings) => {
  settings.backend = backend;
  Object.assign(settings.node, { host: "127.0.0.1", port: 0, version: "2027.01.09-4f2a9c1" });
});
gracefulShutdown(system, { drainMs: 0 });
for (const name of ["invoices", "reconciliation"]) system.singleton.host(name, class extends Counter {});
const carts = entities(system).host("shoppingcart", { actor: Counter, store: true });
await managementServer(system, { port: httpPort, token: TOKEN });
await system.cluster.joined();
if (hasJob) await schedule(system, "export", "0 0 29 2 *", () => new Promise(() => {}), { store: true }).runNow();
console.log("up");

/** The page reports these failures. */
const ignore = () => {};
setInterval(
  () =>
    carts
      .get(`customer-${Math.floor(20 * Math.random())}`)
      .add()
      .catch(ignore),
  200,
);
// A method that is called only once.
process.on("SIGUSR2", () => carts.get("audited").audit().catch(ignore));
