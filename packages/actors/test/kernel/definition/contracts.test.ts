import { DistributedActor } from "@rollcall/cluster/actors";
import { entities, workers } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";

abstract class CartApi extends DistributedActor.with("add", "items", { queries: ["size"] }) {
  abstract add(item: string): number;
  abstract size(): number;
  abstract run(signal: AbortSignal): Promise<unknown>;
  async *items(): AsyncGenerator<string> {}
}

class Cart extends CartApi {
  readonly #items: string[] = [];

  add(item: string): number {
    return this.#items.push(item);
  }
  size(): number {
    return this.#items.length;
  }
  override async *items(): AsyncGenerator<string> {
    yield* this.#items;
  }
  run(signal: AbortSignal): Promise<unknown> {
    return new Promise((resolve) => signal.addEventListener("abort", resolve));
  }
}

it.each(["entity", "singleton", "worker"] as const)(
  "a node calls methods, queries and streams through an abstract class: %s",
  async (kind) => {
    await using world = new SimulatedCluster({ backend: true });
    const [server, web] = [await world.start(), await world.start()];
    entities(server).host("cart", { actor: Cart, store: true });
    server.singleton.host("cart", Cart);
    workers(server).host("packer", { actor: Cart, count: 1 });
    await world.clock.advance(5_000);
    const cart = {
      entity: () => entities(web).proxy("cart", CartApi).get("ada"),
      singleton: () => web.singleton.proxy("cart", CartApi),
      worker: () => workers(web).proxy("packer", CartApi).get("0"),
    }[kind]();
    const use = async () => [await cart.add("tea"), await cart.size(), await cart.items().next()];
    expect(await world.clock.settle(use())).toEqual([1, 1, { done: false, value: "tea" }]);
  },
);

it("no node runs an abstract class, even after it has made a proxy for that class", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const system = await world.start();
  entities(system).proxy("cart", CartApi);
  const refusal = expect.objectContaining({
    code: "INVALID_ACTOR",
    message: expect.stringContaining("If it is abstract, pass the subclass"),
  });
  // @ts-expect-error: it is abstract
  expect(() => entities(system).host("cart", CartApi)).toThrow(refusal);
  // @ts-expect-error: it is abstract
  expect(() => workers(system).host("packer", { actor: CartApi, count: 1 })).toThrow("CartApi is no worker");
  // @ts-expect-error: it is abstract
  expect(() => system.singleton.host("cart", CartApi)).toThrow(refusal);
  // @ts-expect-error: it is abstract
  expect(() => system.spawn(CartApi)).toThrow(refusal);
  expect(await world.clock.settle(entities(system).host("cart", Cart).get("ada").add("tea"))).toBe(1);
});

it("the error for an arrow function shows how to write the method", async () => {
  class Counter extends DistributedActor.with("add") {
    add = () => 1;
  }
  await using world = new SimulatedCluster();
  const system = await world.start();
  expect(() => entities(system).host("counter", Counter)).toThrow("write it as a method: add(…) { … }");
});

it("the error for an actor that a test has created with new names the testkit", () => {
  class Counter extends DistributedActor.with("key") {
    key(): string {
      return this.context.key;
    }
  }
  expect(() => new Counter().key()).toThrow("host the class in a SimulatedCluster");
});

it("the error for a missing system says how an actor calls an entity", () => {
  expect(() => entities(undefined as never)).toThrow("this.context.entity(Class, key)");
});
