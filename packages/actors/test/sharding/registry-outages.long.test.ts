import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";

class Cart extends DistributedActor.with("fill", "read", "save", "follow") {
  #items: string | undefined;

  fill(): void {
    this.#items = "tea";
  }
  read(): string | undefined {
    return this.#items;
  }
  /** Stands for a query that waits for the database that is away. */
  save(): Promise<void> {
    return sleep(this.context.clock, 25_000);
  }
  async *follow(): AsyncGenerator<string | undefined> {
    for (;;) {
      yield this.#items;
      await sleep(this.context.clock, 20_000);
    }
  }
  onActivate(items: string | undefined): void {
    this.#items = items;
  }
  onPassivate(): string | undefined {
    return this.#items;
  }
}

/** Three nodes, and ten filled carts. */
async function fillCarts(world: SimulatedCluster, actor: typeof Cart) {
  const host = async () => entities(await world.start()).host("cart", { actor, idleMs: 600_000 });
  const [type] = [await host(), await host(), await host()];
  await world.clock.advance(20_000);
  const carts = Array.from({ length: 10 }, (_, at) => withOptions(type.get(`${at}`), { timeoutMs: 60_000 }));
  await world.clock.settle(Promise.all(carts.map((cart) => cart.fill())));
  return carts;
}

type Work = (cart: Awaited<ReturnType<typeof fillCarts>>[number]) => Promise<unknown>;

it.for<[string, Work]>([
  ["is idle", async () => {}],
  ["waits in a method", (cart) => cart.save()],
  [
    "has an open stream",
    async (cart) => {
      for await (const _ of cart.follow());
    },
  ],
])("an entity without a store that %s keeps its state through an outage of the registry", async ([, work]) => {
  await using world = new SimulatedCluster({ backend: true, seed: 1 });
  const carts = await fillCarts(world, Cart);
  world.leases.fail();
  void Promise.allSettled(carts.map(work));
  await world.clock.advance(15_000);
  expect(world.running.map(({ cluster }) => cluster.explain().downing.suspended?.hasStopped)).toEqual([
    true,
    true,
    true,
  ]);
  world.leases.recover();
  await world.clock.advance(20_000);
  expect(await world.clock.settle(Promise.all(carts.map((cart) => cart.read())))).toEqual(carts.map(() => "tea"));
});

it("a busy entity runs its onStop before a replacement of the cluster could start", async () => {
  await using world = new SimulatedCluster({ backend: true, seed: 1 });
  let stops = 0;
  class Stopping extends Cart {
    override onStop(): void {
      stops++;
    }
  }
  const carts = await fillCarts(world, Stopping);
  stops = 0;
  world.leases.fail();
  void Promise.allSettled(carts.map((cart) => cart.save()));
  await world.clock.advance(9_100);
  expect(stops).toBe(carts.length);
  world.leases.recover();
});
