/**
 * One node of a seat-booking service, whose discovery, leases and store are in one database: `seats.ts SETUP`. It books
 * seats all the time, and counts what its callers get.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { postgresDiscovery, postgresLease, postgresStore } from "@rollcall/postgres";
import { emit, readSetup, serve } from "../../../../harness/processes/parent.ts";

export interface Setup {
  readonly url: string;
  readonly migrations?: number;
  readonly readsUpToMigration?: number;
  readonly lacksConfiguration?: boolean;
}

export type Event = { readonly kind: "ready"; readonly management: string };
export type Served = typeof served;

const { lacksConfiguration, migrations = 0, readsUpToMigration, url } = readSetup<Setup>();

class Show extends DistributedActor.with("book", "pay", "hold", "hang", "cancel", "refund") {
  onActivate(): void {
    if (lacksConfiguration) throw new Error("PRICE_SERVICE is not set");
  }

  book(): void {
    this.context.storage.set("sold", (this.context.storage.get<number>("sold") ?? 0) + 1);
  }

  pay(): Promise<void> {
    return sleep(100);
  }

  hold(customer: string): void {
    this.context.storage.set("customer", customer);
    this.context.storage.setAlarm("expire", this.context.now());
  }

  hang(): Promise<void> {
    return new Promise(() => {});
  }

  /** No node hosts the bank. */
  cancel(customer: string): void {
    for (const type of ["bank", "show"]) this.context.storage.send(this.context.entity<Show>(type, customer)).refund();
  }

  refund(): void {
    throw Object.assign(new Error(`${this.context.key} has no account`), { expected: true });
  }

  onAlarm(): void {
    throw new Error(`cannot refund ${this.context.storage.get("customer")}`);
  }
}

const system = await ClusterSystem.start("seats", (settings) => {
  settings.node.port = 0;
  settings.discovery = postgresDiscovery({ service: "seats", url });
  settings.lease = postgresLease({ service: "seats", url });
  settings.downing = leaseMajority();
  settings.actors.callTimeoutMs = 2_000;
});
process.once("SIGTERM", () => void system.shutdown().then(() => process.exit()));
const management = await managementServer(system, { port: 0 });
const shows = entities(system).host("show", {
  actor: Show,
  store: postgresStore({ url }),
  migrations: Array.from({ length: migrations }, () => () => {}),
  readsUpToMigration,
  exposeValues: true,
});
entities(system).proxy("bank", Show);
await system.cluster.joined();

const counts = { made: 0, ended: 0, failed: 0 };
function count(call: Promise<unknown>): void {
  counts.made++;
  call.catch(() => counts.failed++).finally(() => counts.ended++);
}

let hotKey: string | undefined;
let isPaused = false;
let turn = 0;
setInterval(() => {
  if (isPaused) return;
  count(shows.get(`show-${turn++ % 12}`).book());
  if (hotKey !== undefined) count(shows.get(hotKey).pay());
}, 50);

const served = {
  storm: (key?: string) => {
    hotKey = key ?? undefined;
  },
  hold: (key: string, customer: string) => count(shows.get(key).hold(customer)),
  cancel: (key: string, customer: string) => shows.get(key).cancel(customer),
  hang: (key: string) => count(shows.get(key).hang()),
  /** Books so many shows that each node hosts some of them. @returns how many of the calls have failed */
  async bookTour(): Promise<number> {
    const calls = await Promise.allSettled(Array.from({ length: 90 }, (_, at) => shows.get(`tour-${at}`).book()));
    return calls.filter(({ status }) => status === "rejected").length;
  },
  /** Goes on booking those shows, which may still be moving to the nodes that have joined last. */
  tour: (): void => void setInterval(served.bookTour, 1_000),
  /** Makes no further calls, and returns the counts when all have ended. */
  async pause() {
    isPaused = true;
    while (counts.ended < counts.made) await sleep(20);
    return counts;
  },
  resume: () => {
    isPaused = false;
  },
};
serve(served);
emit<Event>({ kind: "ready", management: management.url });
