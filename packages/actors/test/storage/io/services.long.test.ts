import { DistributedActor } from "@rollcall/cluster/actors";
import { inMemoryDiscovery } from "@rollcall/core";
import { defineBackend } from "@rollcall/core/backend";
import { inMemoryLease, LeaseStore } from "@rollcall/core/lease";
import { entities, workers } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it, vi } from "vitest";
import { seeds } from "../../../../membership/test/support/seeds.js";

const REFUSED = /its records belong to the service "production"\..* Otherwise give "staging" another schema/;

class Account extends DistributedActor.with("add") {
  add(amount: number): number {
    const balance = (this.context.storage.get<number>("balance") ?? 0) + amount;
    this.context.storage.set("balance", balance);
    return balance;
  }
}

/** Clusters of one node, with one database. */
class Services extends SimulatedCluster {
  /** The table of leases, by service. A dump leaves it out. */
  readonly leaseTable = new Map<string, LeaseStore>();

  async node(service: string) {
    const { clock } = this;
    const leaseOf = (name: string) => {
      const store = this.leaseTable.get(name) ?? new LeaseStore(clock);
      this.leaseTable.set(name, store);
      return inMemoryLease({ store, clock, random: this.random });
    };
    const open = () => ({
      discovery: inMemoryDiscovery(),
      lease: leaseOf(service),
      store: this.store.connect(clock, service),
      sharedStore: { service, separatedBy: "another schema", leaseOf },
    });
    const system = await this.start({
      configure(settings) {
        settings.backend = defineBackend({ name: "shared", open });
      },
    });
    const accounts = entities(system).host("account", { actor: Account, store: true });
    return { system, add: (amount: number) => clock.settle(accounts.get("ada").add(amount)) };
  }
}

describe("another service on the same database", () => {
  it("is refused the records of an idle cluster", async () => {
    await using world = new Services();
    const production = await world.node("production");
    await world.clock.advance(60_000);
    await expect((await world.node("staging")).add(-30)).rejects.toThrow(REFUSED);
    expect(await production.add(100)).toBe(100);
  });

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

  it.each(["shutdown", "kill"])(
    "does not take the records of a service that is scaled to zero by a %s",
    async (end) => {
      await using world = new Services();
      const production = await world.node("production");
      await production.add(100);
      if (end === "kill") world.kill(production.system);
      else await world.clock.settle(production.system.shutdown());
      await world.clock.advance(120_000);
      await expect((await world.node("staging")).add(-30)).rejects.toThrow(REFUSED);
      const restarted = await world.node("production");
      await world.clock.advance(60_000);
      expect(await restarted.add(0)).toBe(100);
    },
  );

  it("opens a dump of a service that has never run on the database", async () => {
    await using world = new Services();
    const production = await world.node("production");
    await production.add(100);
    await world.clock.settle(production.system.shutdown());
    world.leaseTable.clear();
    expect(await (await world.node("preview")).add(0)).toBe(100);
  });
});
