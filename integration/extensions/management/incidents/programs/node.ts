/**
 * One node of a shop with its management server: `node.ts SETUP`, with {@link Setup} as JSON. It calls a singleton, leaves
 * on SIGTERM, and exits when the cluster has removed it.
 */

import { ClusterSystem, keepEachSide, SWIM_PRESETS } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { managementServer } from "@rollcall/management";
import { redisDiscovery } from "@rollcall/redis";
import { readSetup } from "../../../../harness/processes/parent.ts";
import type { Setup } from "../support/shop.ts";

class Invoices extends DistributedActor.with("next") {
  #number = 0;

  next(): number {
    return ++this.#number;
  }
}

const { host, registry, secret, bindHost } = readSetup<Setup>();
const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.host = host;
  if (bindHost !== undefined) settings.node.bindHost = bindHost;
  settings.discovery = redisDiscovery({ service: "shop", url: registry });
  settings.secret = secret;
  settings.failureDetector = { ...SWIM_PRESETS.lan, suspicionMaxMs: 2_000 };
  settings.downing = keepEachSide();
});
process.once("SIGTERM", () => void system.shutdown());
const invoices = system.singleton.host("invoices", Invoices);
// Calls fail while the owner is lost.
setInterval(() => invoices.next().catch(() => {}), 200);
console.log((await managementServer(system)).url);
await system.terminated;
process.exit();
