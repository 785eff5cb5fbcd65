/** A node under Sentry, in which each kind of background work sets a user and fails. */
import { DistributedActor, startTask } from "@rollcall/cluster/actors";
import { entities, workers } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import * as Sentry from "@sentry/node";
import { readSetup } from "../../harness/processes/parent.ts";
import { type MonitoredSetup, serveRoutes, startMonitored } from "../support/monitored-node.ts";

const setup = readSetup<MonitoredSetup>();
const traceId = () => Sentry.getActiveSpan()?.spanContext().traceId;
/** The trace in which each kind of work ran on this node. */
const traces: Record<string, string | undefined> = {};

function fail(kind: string): Promise<void> {
  // Outside the scope, like the breadcrumbs that Sentry makes by itself.
  Sentry.addBreadcrumb({ message: `the ${kind} of ada begins` });
  return Sentry.withIsolationScope(async () => {
    Sentry.setUser({ id: "ada" });
    const error = new Error(`the ${kind} fails`);
    if (kind === "job") Sentry.captureException(error);
    throw error;
  });
}

class Account extends DistributedActor.with("pay", "book", "crash") {
  pay(): void {
    const { key, storage } = this.context;
    Sentry.setUser({ id: key });
    Sentry.addBreadcrumb({ message: `${key} pays` });
    traces.call = traceId();
    storage.setAlarm("remind", this.context.now());
    startTask(storage, "export");
    storage.send(accounts().get("bank")).book();
  }

  book(): void {
    traces.send = traceId();
  }

  crash(): void {
    Sentry.setUser({ id: this.context.key });
    throw new TypeError("the method fails");
  }

  async onAlarm(_name: string, { attempt }: { attempt: number }): Promise<void> {
    if (attempt === 1) await fail("alarm");
  }

  async onTask(_name: string, { attempt }: { attempt: number }): Promise<void> {
    traces.task = traceId();
    if (attempt === 1) await fail("task");
  }
}

let hasWorkerFailed = false;
class Poller extends DistributedActor.with() {
  async run(signal: AbortSignal): Promise<void> {
    if (hasWorkerFailed) return await new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
    hasWorkerFailed = true;
    await fail("worker");
  }
}

const system = await startMonitored(setup);
const hosted = setup.isHost ? entities(system).host("account", { actor: Account, store: true }) : undefined;
const accounts = () => hosted ?? entities(system).proxy("account", Account);
await system.cluster.joined();

await serveRoutes({
  async pay(key) {
    await accounts().get(key).pay();
    return traceId();
  },
  crash: (key) => accounts().get(key).crash().catch(String),
  async work() {
    workers(system).host("poller", { actor: Poller, count: 1, store: true });
    await schedule(system, "report", "0 0 1 1 *", () => fail("job"), { timezone: "UTC" }).runNow();
  },
  traces: () => traces,
  async visit() {
    Sentry.captureException(new Error("the page of a visitor fails"));
    await Sentry.flush();
  },
});
