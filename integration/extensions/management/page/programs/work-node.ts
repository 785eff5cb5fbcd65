/**
 * One node that uses everything for which the page has a section: `work-node.ts SETUP`, with {@link WorkSetup} as JSON.
 * Prints the address of the page. After the signal {@link BREAK}, each kind of work is in trouble.
 */

import { once } from "node:events";
import { ClusterSystem, lease, SWIM_PRESETS, timeoutDowning } from "@rollcall/cluster";
import { DistributedActor, hasTask, receptionKey, startTask } from "@rollcall/cluster/actors";
import { entities, workers } from "@rollcall/entities";
import { managementServer } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { sqliteBackend } from "@rollcall/sqlite";
import { staticDiscovery } from "@rollcall/static";
import { topic } from "@rollcall/topics";
import { readSetup } from "../../../../harness/processes/parent.ts";
import { BREAK, type WorkSetup } from "../support/work-node.ts";

const broken = Promise.withResolvers<void>();
let isBroken = false;

class Pricer extends DistributedActor.with("total") {
  total(): number {
    return 750;
  }
}

class Invoices extends DistributedActor.with("next") {
  next(): number {
    return 1;
  }
}

class Ledger extends DistributedActor.with("book") {
  onActivate(): void {
    throw new Error("The ledger is locked.");
  }

  book(): void {}
}

class Import extends DistributedActor.with("start") {
  start(): void {
    if (!hasTask(this.context.storage, "import")) startTask(this.context.storage, "import");
  }

  async onTask(): Promise<void> {
    await broken.promise;
    throw new Error("The supplier responds with 503.");
  }
}

class Feed extends DistributedActor {
  async run(signal: AbortSignal): Promise<void> {
    await Promise.race([once(signal, "abort"), broken.promise]);
    if (isBroken) throw new Error("The feed has closed.");
  }
}

const { host, isIdle, isPatient, registry } = readSetup<WorkSetup>();
const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.host = host;
  settings.secret = "the secret of the nodes of this test";
  settings.failureDetector = { ...SWIM_PRESETS.lan, suspicionMaxMs: 2_000 };
  if (isPatient) {
    settings.downing = timeoutDowning({ afterMs: 120_000 });
    // The first node forms the cluster alone, as it does with the cluster record.
    settings.leadership.minimumMembers = 1;
  }
  if ("list" in registry) settings.discovery = staticDiscovery({ file: registry.list });
  else settings.backend = sqliteBackend({ path: registry.database });
});
const management = await managementServer(system);
if (!isIdle) {
  await system.cluster.joined();
  work();
}
console.log(management.url);
await system.terminated;
process.exit();

function work(): void {
  const PRICERS = receptionKey<Pricer>("pricers");
  system.receptionist.register(PRICERS, system.spawn(Pricer));
  const pricer = system.pool(PRICERS);
  const invoices = system.singleton.host("invoices", Invoices);
  const imports = entities(system).host("import", { actor: Import, store: true });
  workers(system).host("feed", { actor: Feed, count: 6 });
  schedule(system, "reminders", "*/2 * * * * *", remind, { store: true });
  schedule(system, "report", "0 8 * * *", () => {}, { timezone: "Europe/Berlin" });
  const prices = topic<number>(system, "prices");
  void (async () => {
    for await (const _ of prices.subscribe({ capacity: 20 })) if (isBroken) await system.terminated;
  })().catch(ignore);
  lease(system, "billing").catch(ignore);

  const calls: (() => unknown)[] = [
    () => pricer.total(),
    () => invoices.next(),
    () => imports.get(`supplier-${host}`).start(),
    () => prices.publish(1),
  ];
  setInterval(() => {
    for (const call of calls) Promise.try(call).catch(ignore);
  }, 300);

  process.once(BREAK, () => {
    isBroken = true;
    broken.resolve();
    const ledger = system.singleton.host("ledger", Ledger);
    const printer = system.pool(receptionKey<Pricer>("printers"));
    calls.push(
      () => ledger.book(),
      () => printer.total(),
    );
  });
}

function remind(): void {
  if (isBroken) throw new Error("The mail service responds with 502.");
}

/** The page reports these failures. */
function ignore(): void {}
