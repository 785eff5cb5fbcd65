import { AsyncResource } from "node:async_hooks";
import { once } from "node:events";
import { type ActorRef, DistributedActor, followList, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities, workers } from "@rollcall/entities";
import { topic } from "@rollcall/topics";
import { describe, expect, it } from "vitest";
import { type Script, StoredWorld } from "../../support/stored-world.js";

/** Like `setInterval`, it keeps the context in which it was set. It ends after 25 s. */
function everyTenth(world: StoredWorld, callback: () => unknown): void {
  const tick = AsyncResource.bind(callback);
  for (let ms = 100; ms <= 25_000; ms += 100) world.clock.schedule(ms, tick);
}

/** A method that throws after a timer has had time to read its write. */
const refusedRename =
  (world: StoredWorld): Script =>
  async (storage) => {
    storage.set("name", "taken");
    await sleep(world.clock, 150);
    throw Object.assign(new Error("that name is taken"), { expected: true });
  };

describe("a timer that outlives an instance which has lost a write", () => {
  /** @param late what the timer does with the storage after the instance has stopped */
  async function warningsOf(fault: "an outage" | "a method that throws", late: Script = () => {}) {
    await using world = new StoredWorld();
    const { boxes, system } = await world.add();
    let [isRunning, sent] = [true, 0];
    world.onStop = () => {
      isRunning = false;
    };
    await world.run(boxes.get("a"), (storage, context) =>
      everyTenth(world, () => {
        if (isRunning) return fault === "an outage" ? storage.set("round", world.now) : storage.get("name");
        late(storage, context);
        return topic(system, "rounds")
          .publish(1)
          .then(
            () => sent++,
            () => {},
          );
      }),
    );
    if (fault === "an outage") world.store.fail();
    else await world.run(boxes.get("a"), refusedRename(world));
    await world.clock.advance(10_000);
    world.store.recover();
    sent = 0;
    await world.clock.advance(20_000);
    expect(sent).toBe(0);
    return world.logged.map(({ message }) => String(message)).filter((message) => message.includes("onStop"));
  }

  it.each(["an outage", "a method that throws"] as const)(
    "sends nothing after %s, and the log says why",
    async (fault) => {
      expect(await warningsOf(fault)).toEqual([expect.stringContaining("begin a shared timer outside actors")]);
    },
  );

  it.each<[string, Script]>([
    ["still reads", (storage) => storage.get("name")],
    ["still writes", (storage) => storage.set("name", "late")],
  ])("gets no second warning if the log says that it %s", async (cause, late) => {
    expect(await warningsOf("a method that throws", late)).toEqual([expect.stringContaining(cause)]);
  });
});

it("a restart aborts the signal of a long poll, so that later calls do not wait for it", async () => {
  await using world = new StoredWorld({ reentrant: true });
  const room = (await world.add()).boxes.get("lobby");
  await world.run(room, (storage, { clock }) => void clock.schedule(100, () => storage.get("name")));
  const poll = world.call(withOptions(room, { timeoutMs: 35_000 }), async (_, { signal }) => {
    await once(signal, "abort");
    throw signal.reason;
  });
  const polled = poll.catch((error: Error) => error.message);
  await world.run(room, refusedRename(world));
  expect(await world.outcome(room.add())).toBe(1);
  expect(await polled).toContain("restarts, because a method has thrown");
  expect(world.logged.map(({ message }) => message)).toEqual([expect.stringContaining("so the actor restarts")]);
});

it("a worker whose instance restarts in each run backs off, and is reported", async () => {
  await using world = new StoredWorld();
  let attempts = 0;
  class Consumer extends DistributedActor.with("apply") {
    async run(): Promise<void> {
      const { clock, key, storage } = this.context;
      clock.schedule(100, () => storage.get("name"));
      await consumers.get(key).apply();
    }

    async apply(): Promise<void> {
      attempts++;
      await refusedRename(world)(this.context.storage, this.context);
    }
  }
  const system = await world.start();
  const consumers = workers(system).host("consumer", { actor: Consumer, count: 1, store: world.storeOf(system) });
  await world.clock.advance(120_000);
  expect(attempts).toBeLessThan(20);
  const explained = Object(system.cluster.explain().actors?.extensions?.entities);
  expect(explained.consumer.host.workers.failures).toBeGreaterThan(0);
});

it.each(["each other's", "their own"])("methods that write while they read %s query streams end", async (whose) => {
  class Folder extends DistributedActor.with("fill", "copyFrom", { queries: ["notes"] }) {
    fill(): void {
      for (let id = 0; id < 1_000; id++) this.context.storage.list("notes").append({ id, text: "x".repeat(100) });
    }

    async *notes(): AsyncGenerator<unknown> {
      yield* this.context.storage.list("notes");
    }

    async copyFrom(other: string): Promise<number> {
      const copies = this.context.storage.list("copies");
      this.context.storage.set("source", other);
      for await (const note of this.context.entity(Folder, other).notes()) copies.append(note);
      return copies.length;
    }
  }
  await using world = new StoredWorld();
  const system = await world.start();
  const folders = entities(system).host("folder", { actor: Folder, store: world.storeOf(system) });
  const [a, b] = [folders.get("a"), folders.get("b")];
  await world.outcome(Promise.all([a.fill(), b.fill()]));
  const copies = whose === "their own" ? [a.copyFrom("a"), b.copyFrom("b")] : [a.copyFrom("b"), b.copyFrom("a")];
  expect(await world.outcome(Promise.all(copies))).toEqual([1_000, 1_000]);
});

describe("a method that has written does not wait for ever", () => {
  class Shop extends DistributedActor.with("compare", "order", "log", { queries: ["prices", "events"] }) {
    async compare(other: string, pauseMs: number): Promise<number[]> {
      this.context.storage.set("comparedWith", other);
      await sleep(this.context.clock, pauseMs);
      return await Array.fromAsync(this.context.entity(Shop, other).prices());
    }

    async order(other: string): Promise<unknown> {
      this.context.storage.send(this.context.entity(Shop, other)).log("ordered");
      for await (const [, event] of this.context.entity(Shop, other).events()) return event;
      return undefined;
    }

    log(event: string): void {
      this.context.storage.list("events").append(event);
    }

    async *prices(): AsyncGenerator<number> {
      yield 1;
    }

    async *events(): AsyncGenerator<readonly [number, string]> {
      yield* followList(this.context.storage.list<string>("events"));
    }
  }
  async function shops() {
    const world = new StoredWorld();
    const system = await world.start();
    const type = entities(system).host("shop", { actor: Shop, store: world.storeOf(system) });
    return Object.assign(world, { a: type.get("a"), b: type.get("b") });
  }

  it.for([0, 100])("for the stream of a method that reads its own stream %i ms later", async (laterMs) => {
    await using world = await shops();
    const calls = [world.a.compare("b", 100), world.b.compare("a", 100 + laterMs)];
    expect(await world.outcome(Promise.all(calls))).toEqual([[1], [1]]);
  });

  it("for a stream that reports its own send", async () => {
    await using world = await shops();
    expect(await world.outcome(world.a.order("b"))).toBe("ordered");
  });
});

describe("a method that reads a stream, and throws later", () => {
  class Source extends DistributedActor.with("rows", { queries: ["rates"] }) {
    async *rows(): AsyncGenerator<number> {
      for (const row of [1, 2, 3]) yield await sleep(this.context.clock, 100).then(() => row);
    }

    async *rates(): AsyncGenerator<number> {
      yield await sleep(this.context.clock, 10).then(() => 2);
    }
  }
  class Reader extends DistributedActor.with("copy", "pay", { queries: ["ticks"] }) {
    async copy(source: ActorRef<Source>): Promise<void> {
      for await (const row of source.rows()) {
        this.context.storage.set("at", row);
        if (row === 3) throw new Error("the row is damaged");
      }
    }

    async pay(source: ActorRef<Source>): Promise<void> {
      this.context.storage.set("isTried", true);
      await Array.fromAsync(source.rates());
      this.context.storage.set("cents", -500);
      await sleep(this.context.clock, 300);
      throw new Error("declined");
    }

    async *ticks(): AsyncGenerator<number> {
      yield await sleep(this.context.clock, 100).then(() => 1);
    }
  }
  async function started() {
    const world = new StoredWorld();
    const system = await world.start();
    const reader = entities(system)
      .host("box", { actor: Reader, store: world.storeOf(system) })
      .get("ada");
    return Object.assign(world, { reader, source: system.spawn(Source) });
  }

  it("keeps its progress if the stream is no query", async () => {
    await using world = await started();
    await world.outcome(world.reader.copy(world.source));
    expect(world.stored("ada")).toEqual({ at: 2 });
  });

  it("is not committed by its own actor's stream after the query has ended", async () => {
    await using world = await started();
    const ticks = Array.fromAsync(world.reader.ticks());
    await world.outcome(Promise.allSettled([ticks, world.reader.pay(world.source)]));
    expect(world.stored("ada")).toBeUndefined();
  });
});

describe("reading a query stream", () => {
  class Feed extends DistributedActor.with({ queries: ["rates"] }) {
    async *rates(): AsyncGenerator<number> {
      for (let rate = 0; rate < 20; rate++) yield await sleep(this.context.clock, 50).then(() => rate);
    }
  }
  async function wallet() {
    const world = new StoredWorld();
    const { boxes, system } = await world.add();
    const feed = system.spawn(Feed);
    const readAll = async () => {
      for await (const _ of feed.rates());
    };
    return Object.assign(world, { box: boxes.get("ada"), readAll });
  }

  it.for<[string, Script, stored: object | undefined]>([
    ["leaves a method atomic that has set a value", () => {}, undefined],
    ["commits a method early that has changed a list", (storage) => storage.list("lines").append(1), { cents: 1 }],
    [
      "commits a method early that has set an alarm",
      (storage, context) => storage.setAlarm("a", context.now() + 60_000),
      { cents: 1 },
    ],
  ])("%s", async ([, write, stored]) => {
    await using world = await wallet();
    await world.run(world.box, async (storage, context) => {
      storage.set("cents", 1);
      write(storage, context);
      await world.readAll();
      throw new Error("declined");
    });
    await world.clock.advance(1_000);
    expect(world.stored("ada")).toEqual(stored);
  });

  it("in a timer leaves a running method atomic", async () => {
    await using world = await wallet();
    await world.run(world.box, (_, { clock }) => void clock.schedule(1, world.readAll));
    await world.clock.advance(200);
    await world.run(world.box, refusedRename(world));
    await world.clock.advance(1_000);
    expect(world.stored("ada")).toBeUndefined();
  });

  it("commits nothing of a call with an idempotency key that has not written", async () => {
    await using world = await wallet();
    let runs = 0;
    const script = world.script(async () => {
      await world.readAll();
      if (++runs === 1) throw new Error("the service responds with 503");
    });
    const call = () => world.outcome(withOptions(world.box, { idempotencyKey: "a" }).run(script));
    expect([await call(), await call(), runs]).toEqual([expect.any(String), undefined, 2]);
  });
});

it("an abort listener cannot publish a write that the restart has undone", async () => {
  await using world = new StoredWorld({ reentrant: true });
  const { boxes, system } = await world.add();
  const room = boxes.get("lobby");
  await world.run(room, (storage, { clock }) => void clock.schedule(100, () => storage.get("name")));
  let published: Promise<unknown> | undefined;
  const poll = world.call(room, async (_, { signal }) => {
    signal.addEventListener("abort", () => {
      published = topic(system, "news").publish("taken");
    });
    await once(signal, "abort");
  });
  await world.outcome(Promise.allSettled([poll, world.call(room, refusedRename(world))]));
  expect(await world.outcome(Promise.resolve(published))).toBe("NOT_CONFIRMED");
});

it("the refused calls of users do not keep a healthy worker in a growing backoff", async () => {
  await using world = new StoredWorld();
  let reads = 0;
  class Poller extends DistributedActor.with("rename") {
    async run(signal: AbortSignal): Promise<void> {
      for (; !signal.aborted; await sleep(world.clock, 100, signal)) reads += Number(!this.context.storage.get("name"));
    }

    async rename(): Promise<void> {
      await refusedRename(world)(this.context.storage, this.context);
    }
  }
  const system = await world.start();
  const pollers = workers(system).host("poller", { actor: Poller, count: 1, store: world.storeOf(system) });
  for (let round = 0; round < 20; round++) {
    await world.clock.advance(10_000);
    await world.outcome(pollers.get("0").rename());
  }
  expect(reads).toBeGreaterThan(0.8 * 2_000);
});
