import type { ClusterSystem } from "@rollcall/cluster";
import type { Store } from "@rollcall/core/store";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { exampleModule } from "./support/example-module.ts";

interface Cart {
  add(item: string): Promise<number>;
  items(): Promise<string[]>;
}

const { hostCarts } = (await import(exampleModule("storage", "class Cart extends DistributedActor.with"))) as {
  readonly hostCarts: (system: ClusterSystem, store: Store) => { get(key: string): Cart };
};

it("the cart of the guide survives a crash, and expires a day after its last item", async () => {
  await using world = new SimulatedCluster({
    configure: ({ leadership }) => void Object.assign(leadership, { minimumMembers: 1 }),
  });
  const { clock } = world;
  /** Replaces the only node after a time. */
  const restartAfter = async (hours: number) => {
    for (const system of world.running) world.kill(system);
    await clock.advance(hours * 3_600_000);
    const system = await world.start();
    const cart = hostCarts(system, world.storeOf(system)).get("ada");
    await clock.advance(2_000);
    return cart;
  };
  await clock.settle((await restartAfter(0)).add("apples"));
  expect(await clock.settle((await restartAfter(23)).add("pears"))).toBe(2);
  expect(await clock.settle((await restartAfter(23)).items())).toEqual(["apples", "pears"]);
  await restartAfter(2);
  expect(world.store.read({ collection: "simulated/cart", key: "ada" })).toMatchObject({ state: null, alarms: [] });
});
