/**
 * A node with metrics that calls actors, and has a store, a job, a lease and a topic. The argument is its options as JSON. It prints the address of its
 * management server when it is up.
 */

import { ClusterSystem, lease, noDowning } from "@rollcall/cluster";
import { type ActorRef, DistributedActor, receptionKey } from "@rollcall/cluster/actors";
import { inMemoryLease } from "@rollcall/core/lease";
import { entities, workers } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { sqliteStore } from "@rollcall/sqlite";
import { staticDiscovery } from "@rollcall/static";
import { topic } from "@rollcall/topics";
import { readSetup } from "../../../harness/processes/parent.ts";
import type { NodeOptions } from "../metered-cluster.ts";

/** Interval between the calls, in milliseconds. */
const CALL_EVERY_MS = 50;

class Clerk extends DistributedActor.with("place", "refuse") {
  async place(): Promise<void> {
    await new Promise((resolve) => setTimeout(resolve, 2));
  }

  refuse(): void {
    throw new Error("out of stock");
  }
}

class BidTooLow extends Error {
  readonly expected = true;
}

class Auction extends DistributedActor.with("bid") {
  bid(amount: number): void {
    if (amount % 3 === 0) throw new BidTooLow("the bid is too low");
    if (amount % 3 === 1) throw Object.assign(new Error("no such auction"), { status: 404 });
  }
}

/** Writes in an alarm that it sets again and again. */
class Heartbeat extends DistributedActor.with("beat") {
  override onStart(): void {
    this.beat();
  }

  onAlarm(): void {
    this.beat();
  }

  beat(): void {
    this.context.storage.set("at", this.context.now());
    this.context.storage.setAlarm("beat", this.context.now() + 500);
  }
}

class Feed extends DistributedActor {
  async run(): Promise<void> {
    throw new Error("the broker refuses");
  }
}

const { database, isBroken, managementPort, port, ports, token } = readSetup<NodeOptions>();
const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.port = port;
  settings.discovery = staticDiscovery(ports.map((other) => `127.0.0.1:${other}`));
  settings.downing = noDowning();
  settings.lease = inMemoryLease();
});
const server = await managementServer(system, { port: managementPort, token });
const clerks = receptionKey<Clerk>("clerks");
system.receptionist.register(clerks, system.spawn(Clerk));
const auctions = entities(system).host("auction", Auction);
if (isBroken) workers(system).host("feed", { actor: Feed, count: 1 });
const store = sqliteStore({ path: database });
system.singleton.host("heartbeat", { actor: Heartbeat, store });
const bids = topic<number>(system, "bids");
schedule(system, "report", "* * * * * *", () => {
  if (isBroken) throw new Error("the disk is full");
});
await system.cluster.joined();
const held = await lease(system, "billing");
held.lost.addEventListener("abort", () => void held.release());
console.log(new URL(server.url).host);

let amount = 0;
const calling = setInterval(() => {
  for (const clerk of system.receptionist.lookup(clerks)) void call(clerk);
  const placed = Array.from({ length: 5 }, () => auctions.get(`lot-${++amount % 50}`).bid(amount));
  void Promise.allSettled([...placed, bids.publish(amount)]);
}, CALL_EVERY_MS);
process.once("SIGTERM", () => {
  clearInterval(calling);
  void system.shutdown().then(() => process.exit());
});
for await (const _ of bids.subscribe());

async function call(clerk: ActorRef<Clerk>): Promise<void> {
  await Promise.allSettled([clerk.place(), isBroken && clerk.refuse()]);
}
