import { AsyncResource } from "node:async_hooks";
import { type ActorRef, DistributedActor, type DurableStorage, startTask, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { codeOf } from "../../support/misbehaving-world.js";
import { Box, type Script, StoredWorld } from "../../support/stored-world.js";

class Player extends Box.with("later") {
  readonly #shop: Shop;

  constructor(key: string, shop: StoredWorld) {
    super(key, shop);
    this.#shop = shop as Shop;
  }

  onTask(script: string): unknown {
    return this.run(Number(script));
  }

  async *later(): AsyncGenerator<unknown> {
    await this.#shop.sleep(200);
    const coins = this.context.storage.get("coins");
    await this.#shop.sleep(800);
    yield coins;
  }
}

/** Other work begins at 200 ms, while a purchase has written and waits. The purchase ends at 500 ms. */
class Shop extends StoredWorld {
  player!: ActorRef<Player>;
  receiver!: (key: string) => ActorRef<Player>;

  static async open(reentrant = false): Promise<Shop> {
    const shop = new Shop();
    const system = await shop.start();
    const players = entities(system).host("box", { actor: Player, store: shop.storeOf(system), reentrant }, shop);
    Object.assign(shop, { player: players.get("ada"), receiver: (key: string) => players.get(key) });
    await shop.run(shop.player, (storage) => storage.set("coins", 100));
    return shop;
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.clock, ms);
  }

  async begin(kind: (typeof KINDS)[number], work: Script): Promise<void> {
    await this.run(this.player, (storage, context) => {
      const act = () => work(storage, context);
      if (kind === "task") startTask(storage, String(this.script(() => this.sleep(200).then(act))));
      else if (kind === "timer") context.clock.schedule(200, act);
      // A timer of Node.js keeps the context of the call that has set it.
      else this.clock.schedule(200, AsyncResource.bind(act));
    });
    await this.clock.advance(50);
  }

  async buy(end: "throws" | "returns"): Promise<void> {
    await this.run(withOptions(this.player, { idempotencyKey: "order" }), async (storage) => {
      storage.set("coins", 90);
      storage.set("order", 1);
      storage.list("orders").append(1);
      storage.setAlarm("ship", this.now + 60_000);
      storage.send(this.receiver("shop")).add();
      await this.sleep(500);
      if (end === "throws") throw new Error("sold out");
    });
    await this.clock.advance(5_000);
  }

  warnings(text: string): unknown[] {
    return this.logged.filter(({ message }) => String(message).includes(text));
  }
}

const KINDS = ["task", "timer", "timer of Node.js"] as const;
const READS: Record<string, (storage: DurableStorage) => unknown> = {
  'the value "coins"': (storage) => storage.get("coins"),
  "the names of the values": (storage) => storage.names(),
  'the list "orders"': (storage) => storage.list("orders").length,
  "the names of the lists": (storage) => storage.lists(),
  'the alarm "ship"': (storage) => storage.getAlarm("ship"),
};

describe.for(KINDS)("beside a running method, a %s", (kind) => {
  it("commits other values, lists, alarms and sends, and leaves the method atomic", async () => {
    await using shop = await Shop.open();
    let flushed: unknown;
    await shop.begin(kind, async (storage) => {
      storage.set("tick", 1);
      storage.list("moves").append("left");
      storage.setAlarm("round", shop.now + 60_000);
      storage.send(shop.receiver("bob")).add();
      await storage.flush();
      flushed = shop.stored("ada");
    });
    await shop.buy("throws");
    expect([flushed, shop.stored("bob"), shop.stored("shop")]).toEqual([
      { coins: 100, tick: 1 },
      { count: 1 },
      undefined,
    ]);
    expect(shop.recordOf("ada")?.alarms.map(({ name }) => name)).toEqual(["round"]);
    expect(await shop.run(shop.player, (storage) => storage.lists())).toEqual(["moves"]);
    await shop.buy("returns");
    expect([shop.stored("ada"), shop.stored("shop")]).toEqual([{ coins: 90, tick: 1, order: 1 }, { count: 1 }]);
  });

  it("that has read an undone write stores and sends nothing more", async () => {
    await using shop = await Shop.open();
    const outcomes: unknown[] = [];
    await shop.begin(kind, async (storage) => {
      const coins = storage.get<number>("coins");
      await shop.sleep(800);
      storage.set(`saw ${coins}`, true);
      outcomes.push(await storage.flush().catch(codeOf), await shop.receiver("bob").add(coins).catch(codeOf));
    });
    await shop.buy("throws");
    expect(outcomes).toEqual(["NOT_CONFIRMED", "NOT_CONFIRMED", ...(kind === "task" ? [undefined, 100] : [])]);
    expect(shop.stored("ada")).toEqual({ coins: 100, ...(kind === "task" && { "saw 100": true }) });
    expect(shop.warnings("was undone")).toMatchObject([{ item: 'the value "coins"' }]);
  });
});

it.for(Object.keys(READS))("a write after a read of %s commits the method early, with a warning", async (item) => {
  await using shop = await Shop.open();
  await shop.begin("task", (storage) => storage.set("copy", READS[item]?.(storage)));
  await shop.buy("throws");
  expect(shop.stored("ada")).toMatchObject({ coins: 90, copy: expect.anything() });
  expect(shop.warnings("commits that method early")).toMatchObject([{ method: "run", item }]);
});

it.for<[string, (storage: DurableStorage, shop: Shop) => unknown, sent: number]>([
  ["sets its value", (storage) => storage.set("coins", 1), 1],
  ["deletes its value", (storage) => storage.delete("order"), 1],
  ["appends to its list", (storage) => storage.list("orders").append(2), 1],
  ["trims its list", (storage) => storage.list("orders").trim(0), 1],
  ["sets its alarm", (storage, shop) => storage.setAlarm("ship", shop.now + 90_000), 1],
  ["sends to its receiver", (storage, shop) => storage.send(shop.receiver("shop")).add(), 2],
  ["clears the storage", (storage) => storage.clear(), 1],
])("a method commits early if a timer %s", async ([, write, count]) => {
  await using shop = await Shop.open();
  await shop.begin("timer", (storage) => write(storage, shop));
  await shop.buy("throws");
  expect(shop.stored("shop")).toEqual({ count });
});

it.for([
  ["throws", [90, 100]],
  ["returns", [90]],
] as const)(
  "the end of a task that has read a draft counts only with that draft: the method %s",
  async ([end, seen]) => {
    await using shop = await Shop.open();
    const reads: unknown[] = [];
    await shop.begin("task", (storage) => reads.push(storage.get("coins")));
    await shop.buy(end);
    expect([reads, shop.stored("ada")?.coins]).toEqual([seen, seen.at(-1)]);
  },
);

it.for(["interval", "loop"])("after an undone read, the next tick goes on: %s", async (kind) => {
  await using shop = await Shop.open();
  await shop.run(shop.player, (storage) => {
    const tick = async () => {
      const coins = storage.get("coins");
      await shop.sleep(800);
      storage.set(`saw ${coins}`, true);
    };
    const loop = async () => {
      await shop.sleep(200);
      await tick();
      await tick();
    };
    const bound = AsyncResource.bind(tick);
    if (kind === "loop") void loop();
    else for (const ms of [200, 700]) shop.clock.schedule(ms, bound);
  });
  await shop.buy("throws");
  expect(shop.stored("ada")).toEqual({ coins: 100, "saw 100": true });
});

it.for(KINDS)("a loop of a %s does not spin on writes that are dropped", async (kind) => {
  await using shop = await Shop.open();
  let rounds = 0;
  await shop.begin(kind, async (storage) => {
    storage.get("coins");
    await shop.sleep(800);
    while (storage.get("done") === undefined && ++rounds < 100) storage.set("done", true);
  });
  await shop.buy("throws");
  expect(rounds).toBe(kind === "task" ? 3 : 2);
});

it("a stream that has read an undone write fails", async () => {
  await using shop = await Shop.open();
  const values = shop.player.later()[Symbol.asyncIterator]().next().catch(codeOf);
  await shop.clock.advance(50);
  await shop.buy("throws");
  expect(await shop.outcome(values)).toBe("NOT_CONFIRMED");
});

it("a reentrant method that reads a draft commits it", async () => {
  await using shop = await Shop.open(true);
  const read = shop.call(shop.player, async (storage) => {
    await shop.sleep(200);
    const coins = storage.get("coins");
    await shop.sleep(800);
    return coins;
  });
  await shop.buy("throws");
  expect([await read, shop.stored("ada")?.coins]).toEqual([90, 90]);
});

it("a query that refills a cached field during a commit loses no write", async () => {
  class Cart extends DistributedActor.with("add", { queries: ["items"] }) {
    #cache: number[] | undefined;

    items(): number[] {
      this.#cache ??= this.context.storage.get<number[]>("items") ?? [];
      return this.#cache;
    }

    add(item: number): void {
      this.context.storage.set("items", [...this.items(), item]);
      this.#cache = undefined;
    }
  }
  await using world = new StoredWorld();
  const system = await world.start();
  const cart = entities(system)
    .host("box", { actor: Cart, store: world.storeOf(system) })
    .get("ada");
  for (const item of [1, 2, 3]) await world.outcome(Promise.all([cart.add(item), cart.items()]));
  expect(world.stored("ada")).toEqual({ items: [1, 2, 3] });
});
