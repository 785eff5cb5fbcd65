/** One node with alarms, in a child process. */
import { setTimeout as sleep } from "node:timers/promises";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import { startNode } from "./documents.ts";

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

/** @returns the time until the first confirmed write, in milliseconds */
export async function start(url: string, tablePrefix: string): Promise<number> {
  const begun = performance.now();
  const system = await startNode();
  const reminders = entities(system).host("reminder", { actor: Reminder, store: postgresStore({ url, tablePrefix }) });
  await system.cluster.joined();
  await reminders.get("first").touch();
  return performance.now() - begun;
}

/** @returns how late each alarm was, in milliseconds, when so many have fired or the time is over */
export async function awaitAlarms(count: number, withinMs: number): Promise<number[]> {
  const end = performance.now() + withinMs;
  while (lateness.size < count && performance.now() < end) await sleep(100);
  return [...lateness.values()];
}
