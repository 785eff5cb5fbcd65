import { DistributedActor } from "@rollcall/cluster/actors";
import { defineStore, type Store } from "@rollcall/core/store";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";

it.for(["load", "onStart"])("a singleton that is given up during its %s is not activated afterwards", async (slow) => {
  await using world = new SimulatedCluster({ backend: true, seed: 1 });
  const system = await world.start();
  await world.clock.settle(system.cluster.joined());
  const ended = Promise.withResolvers<void>();
  const active = new Set<object>();
  let instances = 0;
  class Ticker extends DistributedActor.with("tick") {
    readonly number = ++instances;
    tick() {}
    override async onStart() {
      if (slow === "onStart") await ended.promise;
    }
    onActivate() {
      active.add(this);
    }
    override onStop() {
      active.delete(this);
    }
  }
  const { claim, commit, due, keys } = world.storeOf(system);
  const slowly: Store["claim"] = async (wanted, request) => {
    if (slow === "load" && wanted.some(({ key }) => key === "ticker")) await ended.promise;
    return await claim(wanted, request);
  };
  await world.clock.advance(5_000);
  system.singleton.host("ticker", {
    actor: Ticker,
    store: defineStore({ name: "slow", clock: world.clock, timeoutMs: 30_000, claim: slowly, commit, due, keys }),
  });
  await world.clock.advance(100);
  world.leases.cutOff([system.cluster.self.host]);
  await world.clock.advance(10_000);
  ended.resolve();
  await world.clock.advance(1_000);
  expect([instances, active.size]).toEqual([1, 0]);
  world.leases.recover();
  await world.clock.advance(10_000);
  expect([instances, active.size]).toEqual([2, 1]);
});
