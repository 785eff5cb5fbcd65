/** A node with stored carts, a stored singleton and a stored job. */
import { ClusterSystem, noDowning } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import { schedule } from "@rollcall/schedule";
import { sqliteStore } from "@rollcall/sqlite";
import { readSetup, serve } from "../../harness/processes/parent.ts";

export interface ShopSetup {
  /** A URL, or the path of a file. */
  readonly store: string;
  readonly type: string;
}

class Counter extends DistributedActor.with("add", "look") {
  add(): number {
    const { storage } = this.context;
    const count = this.look().count + 1;
    storage.set("count", count);
    storage.setAlarm("expire", this.context.now() + 86_400_000);
    return count;
  }

  look() {
    const { storage } = this.context;
    return { count: storage.get<number>("count") ?? 0, expiresAt: storage.getAlarm("expire") };
  }

  onAlarm(): void {}
}

const setup = readSetup<ShopSetup>();
const timeoutMs = 30_000;
const store = setup.store.startsWith("postgres:")
  ? postgresStore({ url: setup.store, timeoutMs })
  : sqliteStore({ path: setup.store, timeoutMs });
const system = await ClusterSystem.start("shop", (settings) => {
  settings.node.host = "127.0.0.1";
  settings.node.port = 0;
  settings.leadership.minimumMembers = 2;
  settings.downing = noDowning();
});
const carts = entities(system).host(setup.type, { actor: Counter, store });
const billing = system.singleton.host("billing", { actor: Counter, store });
const report = schedule(system, "report", "0 0 29 2 *", () => {}, { store, timezone: "UTC" });
const counterOf = (key: string) => (key === "billing" ? billing : carts.get(key));

const handlers = {
  address: () => system.cluster.self.address,
  async join(address: string) {
    await system.cluster.join(address);
    await system.cluster.waitFor({ atLeast: 2 });
  },
  add: (keys: readonly string[]) => Promise.all(keys.map((key) => counterOf(key).add())),
  look: (keys: readonly string[]) => Promise.all(keys.map((key) => counterOf(key).look())),
  report: async () => void (await report.runNow()),
  async stop() {
    await system.shutdown();
    await store[Symbol.asyncDispose]();
  },
};
export type ShopHandlers = typeof handlers;
serve(handlers);
