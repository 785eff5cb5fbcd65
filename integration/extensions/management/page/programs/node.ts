/**
 * One node of a shop with its management server: `node.ts SETUP`, with {@link NodeSetup} as JSON. Prints the address of
 * the page. All nodes call each other's actors, and some calls fail.
 */

import { once } from "node:events";
import { ClusterSystem, SWIM_PRESETS, timeoutDowning } from "@rollcall/cluster";
import { DistributedActor, receptionKey } from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";
import { workers } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { readSetup } from "../../../../harness/processes/parent.ts";
import { type NodeSetup, PROTECTED_PORT, TOKEN } from "../support/node.ts";

class Stock extends DistributedActor.with("reserve", "count") {
  reserve(item: number): number {
    if (item % 50 === 0) throw Object.assign(new Error("sold out"), { expected: true });
    return item;
  }

  count(): number {
    return 1;
  }
}
// Names can contain anything, and the page has to show them as text.
Object.defineProperty(Stock, "name", { value: "Stock<img src=x onerror=alert(1)>" });

class Invoices extends DistributedActor.with("next") {
  #number = 0;

  next(): number {
    return ++this.#number;
  }
}

class Feed extends DistributedActor {
  async run(signal: AbortSignal): Promise<void> {
    await once(signal, "abort");
  }
}

const { host, contacts, secret } = readSetup<NodeSetup>();
const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.host = host;
  settings.discovery = inMemoryDiscovery(contacts);
  settings.announce = false;
  settings.secret = secret;
  settings.failureDetector = { ...SWIM_PRESETS.lan, suspicionMaxMs: 2_000 };
  // Long enough to look at a partition before its members are removed.
  settings.downing = timeoutDowning({ afterMs: 120_000 });
});
const management = await managementServer(system);
await managementServer(system, { port: PROTECTED_PORT, token: TOKEN });
process.once("SIGTERM", () => void system.shutdown());
console.log(management.url);

const STOCKS = receptionKey<Stock>("stocks");
system.receptionist.register(STOCKS, system.spawn(Stock));
const invoices = system.singleton.host("invoices", Invoices);
workers(system).host("feed", { actor: Feed, count: 8 });
let item = 0;
const buying = setInterval(() => {
  for (const stock of system.receptionist.lookup(STOCKS)) stock.reserve(++item).catch(() => {});
  if (item % 4 === 0) invoices.next().catch(() => {});
}, 100);
await system.terminated;
clearInterval(buying);
