/** One node on PostgreSQL with a version, singletons and entities, which it keeps calling: `backend-node.ts SETUP`. */

import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { postgresBackend } from "@rollcall/postgres";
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

const { httpPort, url } = readSetup<BackendSetup>();
const system = await ClusterSystem.start("shop", (settings) => {
  settings.backend = postgresBackend({ url });
  Object.assign(settings.node, { host: "127.0.0.1", port: 0, version: "2027.01.09-4f2a9c1" });
});
gracefulShutdown(system, { drainMs: 0 });
for (const name of ["invoices", "reconciliation"]) system.singleton.host(name, class extends Counter {});
const carts = entities(system).host("shoppingcart", { actor: Counter, store: true });
await managementServer(system, { port: httpPort, token: TOKEN });
await system.cluster.joined();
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
