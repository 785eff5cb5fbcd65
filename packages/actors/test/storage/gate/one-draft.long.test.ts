import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { once } from "node:events";
import {
  type ActorRef,
  DistributedActor,
  type DurableStorage,
  followList,
  startTask,
  type TaskRun,
  withOptions,
} from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Box, type Script, StoredWorld } from "../../support/stored-world.js";

/** The signal of the latest run of a task. */
let taskSignal: AbortSignal;

class Player extends Box.with({ queries: ["moves"] }) {
  onTask(script: string, { signal }: TaskRun): unknown {
    taskSignal = signal;
    return this.run(Number(script));
  }

  async *moves(): AsyncGenerator<string> {
    for await (const [, move] of followList(this.context.storage.list<string>("moves"))) yield move.toUpperCase();
  }
}

/** Other work begins at 200 ms, while a purchase has written and waits. The purchase ends at 500 ms. */
class Shop extends StoredWorld {
  readonly outside = AsyncLocalStorage.snapshot();
  player!: ActorRef<Player>;
  receiver!: (key: string) => ActorRef<Player>;

  static async open(reentrant = false): Promise<Shop> {
    const shop = new Shop();
    const system = await shop.start();
    const players = entities(system).host(
      "box",
      { actor: Player, handsOverCache: true, store: shop.storeOf(system), reentrant },
      shop,
    );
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
      await (kind === "task" ? storage.flush() : shop.sleep(100));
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

describe("a method that throws after other code has read its write", () => {
  /** Reads its own write in a callback that has no context. */
  const throwing =
    (shop: Shop): Script =>
    (storage) => {
      storage.set("coins", 0);
      shop.outside(() => storage.get("coins"));
      throw new Error("sold out");
    };

  it("restarts the instance without its fields, and all calls get their own outcomes", async () => {
    await using shop = await Shop.open();
    const hooks: string[] = [];
    shop.onPassivate = () => hooks.push("onPassivate");
    shop.onStop = () => hooks.push("onStop");
    const calls = [shop.player.add(), shop.call(shop.player, throwing(shop)).catch(String), shop.player.add()];
    expect(await shop.outcome(Promise.all(calls))).toEqual([1, expect.stringContaining("sold out"), 2]);
    expect([shop.starts, hooks, shop.stored("ada")]).toEqual([["ada", "ada"], ["onStop"], { coins: 100, count: 2 }]);
    expect(shop.warnings("restarts from the store")).toMatchObject([{ method: "run", item: 'the value "coins"' }]);
    expect(shop.warnings("commit")).toEqual([]);
  });

  it("rejects its send once", async () => {
    await using shop = await Shop.open();
    const errors: string[] = [];
    shop.onSendFailed = (_, { error }) => errors.push(String(error));
    await shop.run(shop.receiver("bob"), (storage) => storage.send(shop.player).run(shop.script(throwing(shop))));
    await shop.clock.advance(10_000);
    expect(errors).toEqual([expect.stringContaining("sold out")]);
  });

  it("counts as one attempt of an alarm", async () => {
    await using shop = await Shop.open();
    const attempts: number[] = [];
    shop.onAlarm = (storage, _name, _key, { attempt }) =>
      attempts.push(attempt) < 3 && throwing(shop)(storage, undefined as never);
    await shop.run(shop.player, (storage) => storage.setAlarm("ship", shop.now));
    await shop.clock.advance(10_000);
    expect([attempts, shop.starts.length]).toEqual([[1, 2, 3], 3]);
  });

  it("makes a task that calls it back off", async () => {
    await using shop = await Shop.open();
    await shop.begin("task", () => shop.call(shop.player, throwing(shop)).catch(String));
    await shop.clock.advance(60_000);
    expect(shop.starts.length).toBeGreaterThan(3);
    expect(shop.starts.length).toBeLessThan(10);
  });

  it("costs a task that has run for long neither an attempt nor a pause", async () => {
    await using shop = await Shop.open();
    const begunAt: number[] = [];
    await shop.begin("task", () => begunAt.push(shop.now) && once(taskSignal, "abort"));
    for (let restarts = 1; restarts < 8; restarts++) {
      await shop.clock.advance(20_000);
      await shop.run(shop.player, throwing(shop));
      await shop.clock.advance(3_000);
      expect(begunAt).toHaveLength(restarts + 1);
    }
  });

  it("lets a timer that an earlier call has set for other code go on calling", async () => {
    await using shop = await Shop.open();
    let inContext = shop.outside;
    const opening = shop.call(shop.player, (storage) => {
      storage.set("coins", 50);
      inContext = AsyncLocalStorage.snapshot();
    });
    await shop.outcome(Promise.all([opening, shop.call(shop.player, throwing(shop)).catch(String)]));
    await shop.clock.advance(1_000);
    expect(await shop.outcome(inContext(() => shop.receiver("bob").add()))).toBe(1);
  });

  it("waits for the long poll of a reentrant actor only for hookTimeoutMs", async () => {
    await using shop = await Shop.open(true);
    void shop.call(shop.player, () => new Promise(() => {})).catch(String);
    await shop.run(shop.player, throwing(shop));
    await shop.clock.advance(60_000);
    expect(await shop.outcome(shop.player.add())).toBe(1);
  });

  it("fails a start with its own error", async () => {
    await using shop = await Shop.open();
    shop.onActivate = throwing(shop);
    expect(await shop.outcome(shop.receiver("bob").add().catch(String))).toContain("sold out");
  });

  it.for(KINDS)("lets the loop of a %s end, and stores none of its writes", async (kind) => {
    await using shop = await Shop.open();
    let rounds = 0;
    await shop.begin(kind, async (storage) => {
      if (storage.get("coins") === 100) return;
      await shop.sleep(800);
      while (storage.get("done") === undefined && ++rounds < 100) storage.set("done", true);
    });
    await shop.buy("throws");
    expect([rounds, shop.stored("ada")]).toEqual([1, { coins: 100 }]);
  });
});

it("a call with an idempotency key whose write was ignored fails, and can be repeated", async () => {
  await using shop = await Shop.open();
  let inContext = shop.outside;
  await shop.begin("task", () => {
    inContext = AsyncLocalStorage.snapshot();
    return shop.sleep(1_000);
  });
  await shop.clock.advance(300);
  await shop.run(shop.player, (storage) => storage.clear());
  const script = shop.script((storage) => inContext(() => storage.set("coins", 5)));
  const call = () => shop.outcome(withOptions(shop.player, { idempotencyKey: "gift", timeoutMs: 500 }).run(script));
  expect(await call()).toBe("NOT_CONFIRMED");
  inContext = shop.outside;
  expect([await call(), shop.stored("ada")]).toEqual([undefined, { coins: 5 }]);
});

it("the timer of a task that writes after clear() fails only one call", async () => {
  await using shop = await Shop.open();
  const beat: Script = (storage, context) => {
    storage.set("beat", shop.now);
    if (shop.starts.length === 1) context.clock.schedule(100, () => beat(storage, context));
  };
  await shop.begin("task", beat);
  await shop.clock.advance(300);
  await shop.run(shop.player, (storage) => storage.clear());
  const call = () => shop.run(shop.player, (storage) => shop.sleep(300).then(() => storage.set("coins", 5)));
  expect([await call(), await call(), shop.stored("ada")]).toEqual(["NOT_CONFIRMED", undefined, { coins: 5 }]);
});

it("a reentrant call fails if the timer of a cleared task has cost it its writes", async () => {
  await using shop = await Shop.open(true);
  await shop.begin("task", (storage, { clock }) => void clock.schedule(2_000, () => storage.set("status", "idle")));
  await shop.clock.advance(1_000);
  const saving = shop.call(shop.player, async (storage) => {
    await shop.sleep(500);
    storage.set("status", "saved");
    await shop.sleep(1_000);
  });
  const others = [(storage: DurableStorage) => storage.clear(), () => shop.sleep(2_000)].map((script) =>
    shop.call(shop.player, script).catch(String),
  );
  expect([await shop.outcome(saving), shop.stored("ada")?.status]).toEqual(["NOT_CONFIRMED", undefined]);
  await shop.outcome(Promise.all(others));
});

it("clear() succeeds after a clear() that was undone, although the task writes when it is aborted", async () => {
  await using shop = await Shop.open();
  await shop.begin("task", async (storage) => {
    await once(taskSignal, "abort");
    storage.set("outcome", "cancelled");
  });
  const reset = (fails: boolean) =>
    shop.run(shop.player, async (storage) => {
      storage.clear();
      await shop.sleep(100);
      if (fails) throw new Error("no reset");
    });
  await shop.clock.advance(1_000);
  await reset(true);
  await shop.clock.advance(40_000);
  expect([await reset(false), shop.stored("ada")?.coins]).toEqual([undefined, undefined]);
});

it("a query that maps the entries of a list yields them beside a slow method", async () => {
  await using shop = await Shop.open();
  await shop.begin("task", (storage) => storage.list("moves").append("left"));
  const moves = shop.player.moves()[Symbol.asyncIterator]();
  const first = moves.next().then(({ value }) => [value, shop.stored("ada")]);
  await shop.buy("returns");
  expect(await first).toEqual(["LEFT", { coins: 100 }]);
  await shop.outcome(Promise.resolve(moves.return?.()));
});

it("a query that refills a cached field during a commit loses no write", async () => {
  class Cart extends DistributedActor.with("add", { queries: ["items"] }) {
    #cache: number[] | undefined;

    override onWritesUndone(): void {
      this.#cache = undefined;
    }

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
