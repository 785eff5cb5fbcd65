import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { defineDiscovery } from "@rollcall/core";
import { defineBackend } from "@rollcall/core/backend";
import { entities, workers } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it, vi } from "vitest";
import { seeds } from "../../../../membership/test/support/seeds.js";

const TTL_MS = 15_000;
const REFUSED = 'its records belong to the service "production". Give "staging" another schema';

class Account extends DistributedActor.with("add") {
  add(amount: number): number {
    const balance = (this.context.storage.get<number>("balance") ?? 0) + amount;
    this.context.storage.set("balance", balance);
    return balance;
  }
}

/** Clusters of one node, with one database. */
class Services extends SimulatedCluster {
  /** Whether the table of instances responds. */
  isAvailable = true;
  readonly #listed = new Map<string, { readonly service: string; readonly endsAt: number }>();

  /** @param lacksRecord whether the node does not record its service */
  async node(service: string, lacksRecord = false) {
    const { clock } = this;
    let system: ClusterSystem | undefined;
    const discovery = defineDiscovery({
      name: service,
      clock,
      pollMs: TTL_MS,
      lookup: async () => [],
      registration: {
        renewMs: TTL_MS / 3,
        register: async ({ id = "" }) => {
          if (this.isAvailable && (system === undefined || this.isRunning(system)))
            this.#listed.set(id, { service, endsAt: clock.now() + TTL_MS });
        },
        unregister: async ({ id = "" }) => void this.#listed.delete(id),
      },
    });
    const sharedStore = lacksRecord
      ? undefined
      : { service, separatedBy: "another schema", nodes: () => this.#nodes() };
    const open = () => ({ discovery, sharedStore, store: this.store.connect(clock, service) });
    system = await this.start({
      configure(settings) {
        settings.backend = defineBackend({ name: "shared", open });
        settings.leadership.minimumMembers = 1;
      },
    });
    const accounts = entities(system).host("account", { actor: Account, store: true });
    return { system, add: (amount: number) => clock.settle(accounts.get("ada").add(amount)) };
  }

  async #nodes() {
    if (!this.isAvailable) throw new Error("The database is unavailable");
    const all = [...this.#listed].map(([id, { endsAt, service }]) => ({
      id,
      service,
      remainingMs: endsAt - this.clock.now(),
    }));
    return all.filter(({ remainingMs }) => remainingMs > 0);
  }
}

describe("another service on the same database", () => {
  it.each([false, true])(
    "is refused the records of an idle cluster (without a service record: %s)",
    async (lacksRecord) => {
      await using world = new Services();
      const production = await world.node("production", lacksRecord);
      await world.clock.advance(60_000);
      await expect((await world.node("staging")).add(-30)).rejects.toThrow(REFUSED);
      expect(await production.add(100)).toBe(100);
    },
  );

  it("runs no stored singleton, worker, job or alarm", async () => {
    await using world = new Services();
    const ran = vi.fn();
    class Task extends DistributedActor.with("remind") {
      remind(): void {
        this.context.storage.setAlarm("remind", this.context.now() + 20_000);
      }
      async run(): Promise<void> {
        ran();
      }
      onAlarm(): void {
        ran();
      }
    }
    const stored = { actor: Task, store: true } as const;
    const production = await world.node("production");
    await world.clock.settle(entities(production.system).host("task", stored).get("a").remind());
    const { system } = await world.node("staging");
    entities(system).host("task", stored);
    workers(system).host("worker", { ...stored, count: 1 });
    schedule(system, "job", "* * * * *", ran, { store: true });
    await expect(world.clock.settle(system.singleton.host("single", stored).remind())).rejects.toThrow(REFUSED);
    await world.clock.settle(production.system.shutdown());
    await world.clock.advance(130_000);
    expect(ran).not.toHaveBeenCalled();
  });

  it.each(seeds(5))("that starts at the same time does not share the records (seed %i)", async (seed) => {
    await using world = new Services({ seed });
    const nodes = [await world.node("production"), await world.node("staging")];
    const results = [];
    for (const node of nodes) results.push(await node.add(1).catch(({ code }) => code));
    expect(results.sort()).toEqual([1, "STORE_UNAVAILABLE"]);
  });

  it.each(["shutdown", "kill"])("does not inherit the records while the owner restarts after a %s", async (end) => {
    await using world = new Services();
    const production = await world.node("production");
    await production.add(100);
    const staging = await world.node("staging");
    await world.clock.advance(end === "kill" ? TTL_MS / 2 : 100);
    if (end === "kill") world.kill(production.system);
    else await world.clock.settle(production.system.shutdown());
    await world.clock.advance(120_000);
    await expect(staging.add(-30)).rejects.toThrow(REFUSED);
    expect(await (await world.node("production")).add(0)).toBe(100);
  });

  it("does not inherit the records when an outage has let the registrations expire", async () => {
    await using world = new Services();
    await (await world.node("production")).add(100);
    world.isAvailable = false;
    const staging = await world.node("staging");
    await world.clock.advance(2 * TTL_MS);
    world.isAvailable = true;
    await expect(staging.add(-30)).rejects.toThrow(REFUSED);
  });

  it("opens the records of a cluster that was killed, when its registrations have expired", async () => {
    await using world = new Services();
    const production = await world.node("production");
    await production.add(100);
    world.kill(production.system);
    const renamed = await world.node("renamed");
    await world.clock.advance(TTL_MS + 1_000);
    expect(await renamed.add(0)).toBe(100);
  });
});
