/** One node with alarms: `alarms-node.ts URL TABLE_PREFIX`. Responds to each {@link AlarmsRequest}. */
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import { startNode } from "./documents.ts";

export type AlarmsRequest =
  /** The response is the time until the first confirmed write, in milliseconds. */
  | { readonly kind: "start" }
  /** The response is how late each alarm was, in milliseconds, when so many have fired or the time is over. */
  | { readonly kind: "await"; readonly count: number; readonly withinMs: number };

const [url = "", tablePrefix = ""] = process.argv.slice(2);
const lateness = new Map<string, number>();

/** Its key ends with the time of its alarm. */
class Reminder extends DistributedActor.with("touch") {
  readonly #key: string;

  constructor(key: string) {
    super();
    this.#key = key;
  }

  touch(): void {
    this.context.storage.set("touchedAt", this.context.now());
  }

  onAlarm(): void {
    if (!lateness.has(this.#key)) lateness.set(this.#key, Date.now() - Number(this.#key.split("-").at(-1)));
    this.touch();
  }
}

async function start(): Promise<number> {
  const begun = performance.now();
  const system = await startNode();
  const reminders = entities(system).host("reminder", { actor: Reminder, store: postgresStore({ url, tablePrefix }) });
  await system.cluster.joined();
  await reminders.get("first").touch();
  return performance.now() - begun;
}

process.on("disconnect", () => process.exit());
process.on("message", async (request: AlarmsRequest) => {
  if (request.kind === "start") return void process.send?.(await start());
  const end = performance.now() + request.withinMs;
  while (lateness.size < request.count && performance.now() < end) await new Promise((go) => setTimeout(go, 100));
  process.send?.([...lateness.values()]);
});
