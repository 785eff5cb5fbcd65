import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { managementHandler } from "@rollcall/management";
import { type ScheduledRun, schedule } from "@rollcall/schedule";
import { SimulatedCluster, SimulatedStore } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { ask } from "./support/ask.js";

const KEYS = Array.from({ length: 30 }, (_, at) => `user-${at}`);

class Service extends SimulatedCluster {
  onStop: (() => void) | undefined;

  constructor() {
    super({ backend: true });
  }

  async add(version: string, check: (call: () => Promise<void>) => unknown = () => true) {
    const system = await this.start({ configure: (settings) => void Object.assign(settings.node, { version }) });
    const handled: string[] = [];
    class Cart extends DistributedActor.with("add") {
      add(key: string): void {
        handled.push(key);
        this.context.storage.set("items", handled.length);
      }
    }
    if (this.onStop) Object.assign(Cart.prototype, { onStop: this.onStop });
    const carts = entities(system).host("cart", { actor: Cart, store: true });
    const handler = managementHandler(system, {
      requireToken: false,
      ready: { check: () => check(() => carts.get("a").add("a")) },
    });
    await this.clock.advance(5_000);
    return {
      system,
      handled,
      owners: () => KEYS.map((key) => carts.ownerOf(key)),
      callAll: () => Promise.allSettled(KEYS.map((key) => carts.get(key).add(key))),
      findings: async () => JSON.stringify(await this.clock.settle(ask(handler, "/metrics/findings"))),
      readiness: async () => (await ask(handler, "/ready")).status,
    };
  }

  /** Lets a node be ill for 15 s. */
  async sicken(system: ClusterSystem, illness: string, call: () => unknown): Promise<void> {
    if (illness === "lacks the store") this.store.cutOff([system.cluster.self.host]);
    for (let step = 0; step < 10; step++) {
      call();
      if (illness === "is starved") this.pause(system, 1_500);
      await this.clock.advance(1_501);
    }
    this.store.recover();
  }
}

describe.each(["is starved", "lacks the store"])("a host that %s", (illness) => {
  it("gives no key to a release that was never ready", async () => {
    await using world = new Service();
    const [old, broken] = [await world.add("1"), await world.add("2", () => false)];
    await world.clock.settle(old.callAll());
    await world.sicken(old.system, illness, old.callAll);
    await world.clock.settle(old.callAll());
    expect(broken.handled).toEqual([]);
  });

  it("gets the keys before such a release when the last ready host leaves", async () => {
    await using world = new Service();
    const [sick, well, broken] = [await world.add("1"), await world.add("1"), await world.add("2", () => false)];
    await world.clock.settle(well.callAll());
    await world.sicken(sick.system, illness, well.callAll);
    void well.system.shutdown();
    await world.sicken(sick.system, illness, broken.callAll);
    expect([broken.handled, new Set(broken.owners())]).toEqual([[], new Set([String(sick.system.cluster.self)])]);
  });

  it("keeps its seat from a spare, and gets its keys back", async () => {
    await using world = new Service();
    const [sick, well, spare] = [await world.add("1"), await world.add("1"), await world.add("2")];
    const before = well.owners();
    await world.sicken(sick.system, illness, well.callAll);
    expect(new Set(well.owners()).size).toBe(1);
    await world.clock.advance(15_000);
    expect([well.owners(), spare.handled]).toEqual([before, []]);
  });

  it("hands its seat to the spare if it ends while it rests", async () => {
    await using world = new Service();
    const [sick, well, spare] = [await world.add("1"), await world.add("1"), await world.add("2")];
    const keysOf = ({ system }: typeof sick) => well.owners().map((owner) => owner === String(system.cluster.self));
    const before = keysOf(sick);
    await world.sicken(sick.system, illness, well.callAll);
    world.kill(sick.system);
    await world.clock.advance(15_000);
    expect(keysOf(spare)).toEqual(before);
  });

  it("takes no keys back from a later version, which may have migrated them", async () => {
    await using world = new Service();
    const [sick, spare] = [await world.add("1"), await world.add("2")];
    await world.sicken(sick.system, illness, spare.callAll);
    await world.clock.advance(15_000);
    expect(new Set(spare.owners())).toEqual(new Set([String(spare.system.cluster.self)]));
  });
});

it("a new process whose check calls an entity replaces hosts that have lost the store for good", async () => {
  await using world = new Service();
  const old = [await world.add("1"), await world.add("1")] as const;
  await world.clock.settle(old[0].callAll());
  world.store.cutOff(old.map(({ system }) => system.cluster.self.host));
  const next = await world.add("2", (call) => call());
  await world.clock.advance(30_000);
  expect(await world.clock.settle(next.readiness())).toBe(200);
});

it("a starved node gets neither keys nor requests until its blocks have become rare", async () => {
  await using world = new Service();
  const [sick, well] = [await world.add("1"), await world.add("1")];
  await world.sicken(sick.system, "is starved", well.callAll);
  sick.handled.length = 0;
  const block = async (times: number, gapMs: number) => {
    for (let round = 0; round < times; round++) {
      void well.callAll();
      world.pause(sick.system, 1_000);
      await world.clock.advance(1_000 + gapMs);
    }
    return [await sick.readiness(), sick.handled.length > 0];
  };
  expect([await block(10, 1_000), await block(3, 10_000)]).toEqual([
    [503, false],
    [200, true],
  ]);
});

it("calls do not wait for a resting node, also if it was the last owner that their node has called", async () => {
  await using world = new Service();
  const [sick, well] = [await world.add("1"), await world.add("1")];
  await world.clock.settle(well.callAll());
  await world.sicken(sick.system, "is starved", () => {});
  well.handled.length = 0;
  world.pause(sick.system, 1_500);
  void well.callAll();
  await world.clock.advance(1_000);
  expect(well.handled).toHaveLength(KEYS.length);
});

it.each([
  ["start elsewhere without its help", undefined, true],
  ["wait for it if their onStop has to run", () => {}, false],
])("if a node blocks as soon as it rests, its keys %s", async (_, onStop, areServed) => {
  await using world = Object.assign(new Service(), { onStop });
  const [sick, well] = [await world.add("1"), await world.add("1")];
  await world.clock.settle(well.callAll());
  while (new Set(well.owners()).size > 1) {
    await world.clock.advance(1_400.01);
    world.pause(sick.system, 1_500);
    await world.clock.advance(100);
  }
  well.handled.length = 0;
  const calls = well.callAll();
  await world.clock.advance(1_000);
  expect(well.handled.length === KEYS.length).toBe(areServed);
  await world.clock.advance(20_000);
  const results = [...(await calls), ...(await world.clock.settle(sick.callAll()))];
  expect([results.filter(({ status }) => status === "rejected"), new Set(well.owners()).size]).toEqual([[], 2]);
});

it("a check that fails after it has passed moves no key and no job, and is a finding until it passes", async () => {
  await using world = new Service();
  let isWell = true;
  const [sick, well] = [await world.add("1", () => isWell), await world.add("1")];
  const runs: [ClusterSystem, AbortSignal][] = [];
  for (const { system } of [sick, well]) {
    const run = ({ signal }: ScheduledRun) => runs.push([system, signal]) && sleep(world.clock, 30_000, signal);
    schedule(system, "billing", "* * * * *", run, { store: true });
  }
  await world.clock.until(() => runs.length > 0, 120_000);
  const before = well.owners();
  isWell = false;
  expect(await sick.readiness()).toBe(503);
  await world.clock.advance(12_000);
  expect(well.owners()).toEqual(before);
  expect(runs.map(([system, { aborted }]) => [system === sick.system, aborted])).toEqual([[true, false]]);
  expect(await well.findings()).toContain("NODE_NOT_READY");
  isWell = true;
  await world.clock.advance(10_000);
  expect(await well.findings()).not.toContain("NODE_NOT_READY");
});

it("the findings name a slow store", async () => {
  let lagMs = 1;
  await using world = new Service();
  Object.assign(world, { store: new SimulatedStore({ clock: world.clock, random: () => 0.5, lagMs: () => lagMs }) });
  const node = await world.add("1");
  await world.clock.settle(node.callAll());
  expect(await node.findings()).not.toContain("STORE_SLOW");
  lagMs = 600;
  await world.clock.advance(10_000);
  expect(await node.findings()).toContain("STORE_SLOW");
});
