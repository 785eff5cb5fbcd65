/**
 * A node on etcd whose program sets no secret: `counters.ts SETUP`. It calls counters all the time, until it is asked to
 * leave.
 */
import { setTimeout as pause } from "node:timers/promises";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { etcdBackend } from "@rollcall/etcd";
import { readSetup, serve } from "../../../harness/processes/parent.ts";
import { IN_TIME_MS } from "../../../harness/timeouts.ts";

export interface CountersSetup {
  readonly url: string;
  readonly insecure: boolean;
}

export type CountersHandlers = typeof handlers;

/** Has no store, so its count lasts only if each owner hands it over. */
class Counter extends DistributedActor.with("add") {
  #count = 0;

  add(): number {
    return ++this.#count;
  }

  onActivate(count = 0): void {
    this.#count = count;
  }

  onPassivate(): number {
    return this.#count;
  }
}

const { insecure, url } = readSetup<CountersSetup>();
const system = await ClusterSystem.start("orders", (settings) => {
  settings.backend = etcdBackend({ url });
  if (insecure) settings.insecure = true;
  settings.actors.callTimeoutMs = IN_TIME_MS;
});
const counters = entities(system).host("counter", Counter);
await system.cluster.joined();

/** The key and the result of each call, such as `a 17`. */
const results: string[] = [];
let isLeaving = false;
const calling = [..."abcdef"].map(async (key) => {
  for (; !isLeaving; await pause(50)) results.push(`${key} ${await counters.get(key).add().catch(String)}`);
});

const handlers = {
  calls: () => results.length,
  requires: () => system.cluster.explain().protection?.requires,
  async leave(): Promise<string[]> {
    isLeaving = true;
    await Promise.all(calling);
    await system.shutdown();
    return results;
  },
};
serve(handlers);
