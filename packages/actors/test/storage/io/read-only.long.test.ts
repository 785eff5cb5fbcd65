import { DistributedActor, startTask, type TaskRun } from "@rollcall/cluster/actors";
import { DiscoveryError, sleep } from "@rollcall/core";
import { entities, rendezvous } from "@rollcall/entities";
import { expect, it } from "vitest";
import { codeOf } from "../../support/misbehaving-world.js";
import { addMany, Box, keysUpTo, type StoredNode, StoredWorld, storeOf } from "../../support/stored-world.js";

class ReadOnlyWorld extends StoredWorld {
  isReadOnly = false;
  /** Whether the store applies the next write of an actor, loses the response, and becomes read-only. */
  losesResponse = false;
  /** The number of instances of {@link Counter} so far. */
  counters = 0;

  override wrap: StoredWorld["wrap"] = (store) => {
    const refuse = () => Promise.reject(Object.assign(new Error("the disk is full"), { isReadOnly: true }));
    const { timeoutMs: _, ...methods } = { timeoutMs: 0, ...store };
    return {
      ...methods,
      claim: (ids, request) => (this.isReadOnly ? refuse() : store.claim(ids, request)),
      commit: async (writes, request) => {
        const results = await (this.isReadOnly ? refuse() : store.commit(writes, request));
        if (!this.losesResponse || writes[0]?.collection !== "simulated/box") return results;
        this.isReadOnly = true;
        throw new DiscoveryError("UNAVAILABLE", "the connection was reset");
      },
    };
  };

  /** Another node makes the calls. */
  async singleton() {
    const [system, caller] = [await this.start(), await this.start()];
    await this.join([caller], system);
    system.singleton.host("counter", { actor: Counter, store: this.wrap(this.storeOf(system)) }, "one", this);
    const counter = caller.singleton.proxy("counter", Counter);
    await this.outcome(counter.add());
    return { counter };
  }

  async counter() {
    const system = await this.start();
    const store = this.wrap(this.storeOf(system));
    const counter = entities(system).host("counter", { actor: Counter, store }, this).get("one");
    await this.outcome(counter.add());
    return { counter, system };
  }
}

/** Caches its count in a field. Its task stores its progress for 20 s. */
class Counter extends DistributedActor.with("add", "cached", "work", { queries: ["stored"] }) {
  readonly #world: StoredWorld;
  #count: number | undefined;

  constructor(_key: string, world: ReadOnlyWorld) {
    super();
    world.counters++;
    this.#world = world;
  }

  add(): void {
    this.#count = this.cached() + 1;
    this.context.storage.set("count", this.#count);
  }

  override onWritesUndone(): void {
    this.#count = undefined;
  }

  cached(): number {
    return this.#count ?? this.stored("count");
  }

  stored(name: string): number {
    return this.context.storage.get<number>(name) ?? 0;
  }

  work(): void {
    startTask(this.context.storage, "work");
  }

  async onTask(name: string, { signal }: TaskRun): Promise<void> {
    this.#world.starts.push(name);
    for (let step = 1; step <= 20 && !signal.aborted; step++) {
      await sleep(this.context.clock, 1_000, signal);
      this.context.storage.set("step", step);
    }
  }
}

it.each([1, 10])("no read of %i running keys fails while the store refuses their writes", async (count) => {
  await using world = new ReadOnlyWorld({ placement: rendezvous() });
  const [node] = (await addMany(world, 3)) as [StoredNode];
  const boxes = keysUpTo(count).map((key) => node.boxes.get(key));
  const addToAll = () => world.outcome(Promise.all(boxes.map((box) => box.add())));
  await addToAll();
  world.isReadOnly = true;
  const outcomes = async (by: number, afterMs: number) => {
    const calls = keysUpTo(120).map(async (_, at) => {
      await sleep(world.clock, afterMs + 100 * at);
      return await boxes[at % count]?.add(by).catch(codeOf);
    });
    return [...new Set(await Promise.all(calls))];
  };
  expect(await world.outcome(Promise.all([outcomes(1, 0), outcomes(0, 50)]))).toEqual([["NOT_CONFIRMED"], [1]]);
  await world.outcome(node.boxes.has("k0"));
  expect(storeOf(node).problem).toContain("the disk is full");
  world.isReadOnly = false;
  await world.clock.advance(300);
  expect(await addToAll()).toEqual(boxes.map(() => 2));
});

it("a store that is read-only for two seconds fails no call, and stops no actor", async () => {
  await using world = new ReadOnlyWorld();
  const box = (await world.add()).boxes.get("one");
  await world.outcome(box.add());
  world.isReadOnly = true;
  const calls = Promise.all([1, 0, 1].map((by, at) => sleep(world.clock, 100 * at).then(() => box.add(by))));
  await world.clock.advance(2_000);
  world.isReadOnly = false;
  expect([await world.outcome(calls), world.starts]).toEqual([[2, 2, 3], ["one"]]);
});

it("a missing key stays readable after its first write was refused, and can be written later", async () => {
  await using world = new ReadOnlyWorld();
  const box = (await world.add()).boxes.get("one");
  await world.outcome(box.add(0));
  world.isReadOnly = true;
  expect([await world.outcome(box.add()), await world.outcome(box.add(0))]).toEqual(["NOT_CONFIRMED", 0]);
  world.isReadOnly = false;
  await world.clock.advance(300);
  expect(await world.outcome(box.add())).toBe(1);
});

it("a refusal does not hide an earlier attempt that the store may have applied", async () => {
  await using world = new ReadOnlyWorld();
  const box = (await world.add()).boxes.get("one");
  await world.outcome(box.add(0));
  world.losesResponse = true;
  await expect(world.clock.settle(box.add())).rejects.toThrow("may be stored or not");
  expect(await world.outcome(box.add(0))).toBe("STORE_UNAVAILABLE");
});

it("a refused write is dropped with the fields that hold it, and queries and methods still read", async () => {
  await using world = new ReadOnlyWorld();
  const { counter } = await world.counter();
  world.isReadOnly = true;
  const during = sleep(world.clock, 100).then(() => counter.stored("count"));
  await expect(world.clock.settle(counter.add())).rejects.toThrow("they are not stored");
  const read = () => world.outcome(Promise.all([counter.cached(), counter.stored("count")]));
  expect([await world.outcome(during), await read()]).toEqual([1, [1, 1]]);
  world.isReadOnly = false;
  await world.clock.advance(1_000);
  expect([await read(), world.counters]).toEqual([[1, 1], 2]);
});

it("a refused write that its caller repeats after the outage counts once", async () => {
  await using world = new ReadOnlyWorld();
  const box = (await world.add()).boxes.get("one");
  await world.outcome(box.add());
  world.isReadOnly = true;
  expect(await world.outcome(box.add())).toBe("NOT_CONFIRMED");
  await world.clock.advance(10_000);
  world.isReadOnly = false;
  await world.clock.advance(1_000);
  expect(await world.outcome(box.add())).toBe(2);
});

it("queries respond beside a task and calls whose writes are refused", async () => {
  await using world = new ReadOnlyWorld();
  const { counter } = await world.counter();
  await world.outcome(counter.work());
  await world.clock.advance(500);
  world.isReadOnly = true;
  const reads = keysUpTo(300).map(async (_, at) => {
    await sleep(world.clock, 100 * at);
    if (at % 3 === 0) void counter.add().catch(codeOf);
    return await counter.stored("count").catch(codeOf);
  });
  expect(new Set(await world.outcome(Promise.all(reads)))).toEqual(new Set([1]));
  await world.clock.advance(5_000);
  expect(world.counters).toBeLessThan(150);
  world.isReadOnly = false;
  await world.clock.advance(60_000);
  expect([await world.outcome(counter.stored("step")), world.starts]).toEqual([20, ["work", "work"]]);
  expect(await world.outcome(counter.cached())).toBe(1);
});

it("a query of a singleton that waits for a refused write runs on the next instance", async () => {
  await using world = new ReadOnlyWorld();
  const { counter } = await world.singleton();
  world.isReadOnly = true;
  const calls = [counter.add(), sleep(world.clock, 2_000).then(() => counter.stored("count"))];
  expect(await world.outcome(Promise.all(calls.map((call) => call.catch(codeOf))))).toEqual(["NOT_CONFIRMED", 1]);
});

it("a task whose writes are refused delays a leave only by the 2 s that any task gets", async () => {
  await using world = new ReadOnlyWorld();
  const { counter, system } = await world.counter();
  await world.outcome(counter.work());
  await world.clock.advance(500);
  world.isReadOnly = true;
  await world.clock.advance(21_000);
  const begunAt = world.clock.now();
  await world.clock.settle(system.shutdown());
  expect(world.clock.now() - begunAt).toBeCloseTo(2_000, -3);
});

it("a singleton whose timer writes stays readable, and restarts at most once a second", async () => {
  await using world = new ReadOnlyWorld();
  world.onActivate = (storage, { clock }) => clock.schedule(50, () => storage.set("tick", 1));
  const system = await world.start();
  const box = system.singleton.host(
    "box",
    { actor: Box, handsOverCache: true, store: world.wrap(world.storeOf(system)) },
    "one",
    world,
  );
  await world.outcome(box.add());
  world.isReadOnly = true;
  await world.clock.advance(20_000);
  expect(await world.outcome(box.add(0))).toBe(1);
  expect(world.starts.length).toBeLessThanOrEqual(20);
});

it("a stored send waits for the end of the outage, instead of stopping each new instance", async () => {
  await using world = new ReadOnlyWorld();
  const system = await world.start();
  const box = system.singleton.host(
    "box",
    { actor: Box, handsOverCache: true, store: world.wrap(world.storeOf(system)) },
    "one",
    world,
  );
  await world.run(box, (storage) => storage.send(box).add());
  world.isReadOnly = true;
  await world.clock.advance(20_000);
  expect(await world.outcome(box.add(0))).toBe(0);
  // The overdue alarm of the send is tried with each listing, which is every 5 s.
  expect(world.starts.length).toBeLessThanOrEqual(5);
  world.isReadOnly = false;
  await world.clock.advance(10_000);
  expect(await world.outcome(box.add(0))).toBe(1);
});
