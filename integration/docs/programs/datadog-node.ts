/** A node under dd-trace, whose application has queries of its own if the backend is PostgreSQL. */
import { registerHooks } from "node:module";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import tracer from "dd-trace";
import pg from "pg";
import { readSetup } from "../../harness/processes/parent.ts";
import { type MonitoredSetup, serveRoutes, startMonitored } from "../support/monitored-node.ts";

// As the guide says, the program has the version of OpenTelemetry's API that dd-trace accepts.
const parentURL = import.meta.resolve("dd-trace");
registerHooks({
  resolve: (name, context, next) => next(name, name === "@opentelemetry/api" ? { ...context, parentURL } : context),
});

const setup = readSetup<MonitoredSetup>();
const pool = new pg.Pool({ connectionString: (setup.adapter.options as { url: string }).url });

class Account extends DistributedActor.with("pay") {
  async pay(): Promise<void> {
    await pool.query("SELECT 1 AS of_method");
    this.context.storage.setAlarm("remind", this.context.now());
  }

  async onAlarm(): Promise<void> {
    await tracer.trace("send.reminders", () => pool.query("SELECT 1 AS of_alarm"));
  }
}

const adapter = setup.sharesPool ? { ...setup.adapter, options: { pool } } : setup.adapter;
const system = await startMonitored({ ...setup, adapter });
const hosted = setup.isHost ? entities(system).host("account", { actor: Account, store: true }) : undefined;
await system.cluster.joined();

await serveRoutes({
  async pay(key) {
    await pool.query("SELECT 1 AS of_request");
    await (hosted ?? entities(system).proxy("account", Account)).get(key).pay();
  },
});
