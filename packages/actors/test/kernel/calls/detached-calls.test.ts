import { AsyncLocalStorage } from "node:async_hooks";
import { carry, DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { StoredWorld } from "../../support/stored-world.js";

const [transaction, tenant] = [new AsyncLocalStorage<string>(), new AsyncLocalStorage<string>()];
const seen = () => `${transaction.getStore()} ${tenant.getStore()}`;

class Stock extends DistributedActor.with("look", "ask", "follow", { queries: ["peek", "scribble"] }) {
  look(): string {
    return seen();
  }

  peek(): string {
    return seen();
  }

  ask(key: string): Promise<string> {
    return transaction.run("inner", () => this.context.entity(Stock, key).look());
  }

  async *follow(): AsyncGenerator<string> {
    yield seen();
    yield seen();
  }

  scribble(): void {
    this.context.storage.set("left", 0);
  }
}

async function shop() {
  const world = new SimulatedCluster({
    backend: true,
    configure: ({ actors }) => void Object.assign(actors, { interceptors: [carry("tenant", tenant)] }),
  });
  const system = await world.start();
  const stocks = entities(system).host("stock", { actor: Stock, store: true });
  const singleton = system.singleton.host("main", Stock);
  await world.clock.advance(10_000);
  return Object.assign(world, { singleton, stocks, system });
}

it("each kind of local call sees what carry passes on, and nothing else of its caller's context", async () => {
  await using world = await shop();
  const { singleton, stocks, system } = world;
  const lookEverywhere = async () => {
    const results = [await stocks.get("cold").look(), await stocks.get("cold").look(), await stocks.get("cold").peek()];
    results.push(await singleton.look(), await system.spawn(Stock).look());
    for await (const value of stocks.get("cold").follow()) results.push(value);
    return [results, seen()];
  };
  const outcome = await world.clock.settle(tenant.run("acme", () => transaction.run("open", lookEverywhere)));
  expect(outcome).toEqual([Array(7).fill("undefined acme"), "open acme"]);
});

describe("in local calls", () => {
  it("a method does not pass its own context to the actor that it calls", async () => {
    await using world = await shop();
    expect(await world.clock.settle(world.stocks.get("a").ask("b"))).toBe("undefined undefined");
  });

  it("a query still cannot write, and a deadlock is still named", async () => {
    await using world = await shop();
    await expect(world.clock.settle(world.stocks.get("a").scribble())).rejects.toThrow(/query/);
    await expect(world.clock.settle(world.stocks.get("a").ask("a"))).rejects.toThrow("wait for");
  });

  it("a call to another actor still waits until the writes of its caller are stored", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    await world.outcome(boxes.get("b").add(0));
    const stored = await world.run(boxes.get("a"), (storage) => {
      storage.set("left", 9);
      return world.call(boxes.get("b"), () => world.stored("a"));
    });
    expect(stored).toEqual({ left: 9 });
  });
});
