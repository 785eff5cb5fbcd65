import type { ClusterSystem } from "@rollcall/cluster";
import type { Store } from "@rollcall/core/store";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { exampleModule } from "./support/example-module.ts";

interface Cart {
  add(item: string): Promise<number>;
  items(): Promise<string[]>;
}

const { hostCarts } = (await import(exampleModule("storage/values", "class Cart extends DistributedActor.with"))) as {
  readonly hostCarts: (system: ClusterSystem, store: Store) => { get(key: string): Cart };
};

type Release = (system: ClusterSystem, store: Store) => { get(key: string): Pick<Cart, "add"> };
const { firstRelease, secondRelease } = (await import(exampleModule("storage/values", "class PreparedCart"))) as {
  readonly firstRelease: Release;
  readonly secondRelease: Release;
};

it("the releases of the guide roll forwards and back on three nodes, and lose no item", async () => {
  await using world = new SimulatedCluster({ discovery: true });
  const { clock } = world;
  const nodes: { system: ClusterSystem; carts: ReturnType<Release> }[] = [];
  /** By key, the number of its items. Each step adds a key, so that each release also creates some. */
  const counts: number[] = [];
  const start = async (release: Release) => {
    const system = await world.start();
    nodes.push({ system, carts: release(system, world.storeOf(system)) });
    await clock.advance(3_000);
  };
  while (nodes.length < 3) await start(hostCarts);
  for (const release of [firstRelease, hostCarts, firstRelease, secondRelease, firstRelease, secondRelease]) {
    for (let replaced = 0; replaced < 3; replaced++) {
      await clock.settle(nodes.shift()?.system.shutdown() as Promise<unknown>);
      await start(release);
      counts.push(0, 0, 0);
      const added = counts.map((_, key) => nodes[0]?.carts.get(`cart${key}`).add("apples"));
      for (const key of counts.keys()) counts[key] = (counts[key] ?? 0) + 1;
      expect(await clock.settle(Promise.all(added))).toEqual(counts);
    }
  }
});

it("the first release keeps the shape of a record that the second has stored with only an alarm", async () => {
  await using world = new SimulatedCluster({
    configure: ({ leadership }) => void Object.assign(leadership, { minimumMembers: 1 }),
  });
  const record = { state: '{"format":1,"migrations":1,"values":{}}', alarms: [{ name: "expire", at: 4e12 }], shard: 0 };
  const id = { collection: "simulated/cart", key: "ada" };
  const counts: number[] = [];
  for (const release of [firstRelease, secondRelease]) {
    const system = await world.start();
    const store = world.storeOf(system);
    if (release === firstRelease) {
      const [found] = await world.clock.settle(store.claim([id]));
      await world.clock.settle(store.commit([{ ...id, ...record, version: found?.version ?? 0 }]));
    }
    counts.push(await world.clock.settle(release(system, store).get("ada").add("apples")));
    await world.clock.settle(system.shutdown());
  }
  expect(counts).toEqual([1, 2]);
});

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
