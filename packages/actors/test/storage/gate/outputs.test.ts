import { AsyncLocalStorage } from "node:async_hooks";
import { carry, DistributedActor } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { topic } from "@rollcall/topics";
import { describe, expect, it } from "vitest";
import { codeOf } from "../../support/misbehaving-world.js";
import { StoredWorld } from "../../support/stored-world.js";

class Witness extends DistributedActor.with("see") {
  readonly #see: (value: unknown) => void;

  constructor(see: (value: unknown) => void) {
    super();
    this.#see = see;
  }

  see(value: unknown): void {
    this.#see(value);
  }
}

/** A running entity, an actor and a topic that note what reaches them, and a store that has stalled. */
async function stalled(world: StoredWorld) {
  const { boxes, system } = await world.add();
  const seen: unknown[] = [];
  const witness = system.spawn(Witness, (value) => seen.push(value));
  const news = topic(system, "news");
  void (async () => {
    for await (const message of news.subscribe()) if (message.kind === "message") seen.push(message.value);
  })();
  await world.outcome(boxes.get("a").add(0));
  world.store.stall();
  return { box: boxes.get("a"), boxes, news, seen, system, witness };
}

describe("what leaves an entity", () => {
  it("waits until its writes are durable: calls and topic messages, also after an await", async () => {
    await using world = new StoredWorld();
    const { box, news, seen, witness } = await stalled(world);
    const call = world.call(box, async (storage, { clock }) => {
      await sleep(clock, 10);
      storage.set("count", 1);
      void witness.see("first");
      void witness.see("second");
      await news.publish("message");
    });
    await world.clock.advance(1_000);
    expect(seen).toEqual([]);
    world.store.recover();
    await world.outcome(call);
    await world.clock.advance(100);
    expect(seen.filter((value) => value !== "message")).toEqual(["first", "second"]);
    expect(seen).toContain("message");
  });

  it("waits until its writes are durable: the values of a stream", async () => {
    await using world = new StoredWorld();
    const { box, seen } = await stalled(world);
    const reading = (async () => {
      for await (const count of box.follow()) if (seen.push(count) && count > 0) break;
    })();
    await world.clock.advance(250);
    void box.add();
    await world.clock.advance(1_000);
    expect(new Set(seen)).toEqual(new Set([0]));
    world.store.recover();
    await world.clock.settle(reading);
    expect(seen.at(-1)).toBe(1);
  });

  it("does not hold back the calls of other entities and of the program", async () => {
    await using world = new StoredWorld();
    const { box, boxes, seen, witness } = await stalled(world);
    world.store.recover();
    await world.outcome(boxes.get("b").add(0));
    world.store.stall();
    const held = box.add();
    await world.clock.advance(10);
    await world.outcome(Promise.all([witness.see("program"), world.call(boxes.get("b"), () => witness.see("b"))]));
    expect(seen).toEqual(["program", "b"]);
    world.store.recover();
    expect(await world.outcome(held)).toBe(1);
  });

  it("is sent as it was, although later calls change the same objects", async () => {
    await using world = new StoredWorld();
    const { box, seen, witness } = await stalled(world);
    const field = { items: new Set<number>(), list: [] as number[] };
    const add = (item: number) =>
      world.call(box, (storage) => {
        field.items.add(item);
        field.list.push(item);
        storage.set("field", field);
        void witness.see(field);
        return field;
      });
    const calls = Promise.all([add(1), add(2)]);
    await world.clock.advance(100);
    world.store.recover();
    const expected = [[1], [1, 2]].map((list) => ({ items: new Set(list), list }));
    expect(await world.outcome(calls)).toEqual(expected);
    expect(seen).toEqual(expected);
  });

  it("is not sent if the commit fails, and a message that nothing awaits does not end the process", async () => {
    await using world = new StoredWorld();
    const { box, news, seen, witness } = await stalled(world);
    const outcome = await world.run(box, (storage) => {
      storage.set("count", 1);
      void witness.see(1);
      void news.publish(1);
      void storage.flush();
    });
    world.store.recover();
    await world.clock.advance(1_000);
    expect([outcome, seen]).toEqual(["NOT_CONFIRMED", []]);
  });

  it("is not sent if the call throws at once, which undoes the writes before it", async () => {
    await using world = new StoredWorld();
    const { box, seen, witness } = await stalled(world);
    world.store.recover();
    let sent: Promise<unknown> | undefined;
    await world.run(box, async (storage) => {
      storage.set("count", 1);
      sent = witness.see(1).catch(codeOf);
      throw new Error("no");
    });
    await world.clock.advance(1_000);
    expect([await sent, seen, world.stored("a")]).toEqual(["NOT_CONFIRMED", [], undefined]);
  });

  it("does not split the writes of one synchronous run into two commits", async () => {
    await using world = new StoredWorld();
    const { box, witness } = await stalled(world);
    world.store.recover();
    const states: unknown[] = [];
    world.store.onWrite = () => states.push(world.stored("a"));
    await world.run(box, async (storage) => {
      storage.set("from", -1);
      const sent = witness.see(1);
      storage.set("to", 1);
      await sent;
    });
    expect(states).toEqual([{ from: -1, to: 1 }]);
  });

  it("keeps the AsyncLocalStorage context of its call, and the callee does not inherit the gate", async () => {
    const request = new AsyncLocalStorage<string>();
    const interceptors = [carry("request", request)];
    await using world = new StoredWorld(
      {},
      { configure: ({ actors }) => void Object.assign(actors, { interceptors }) },
    );
    const { box, system, witness, seen } = await stalled(world);
    world.store.recover();
    let later = async () => {};
    const relay = system.spawn(Witness, () => {
      seen.push(request.getStore());
      later = AsyncLocalStorage.bind(() => witness.see("relayed"));
    });
    const script = (storage: { set(name: string, value: number): void }) => {
      storage.set("count", 1);
      return relay.see(1);
    };
    await request.run("mine", () => world.run(box, script));
    world.store.stall();
    const held = box.add();
    await world.clock.advance(10);
    await world.clock.settle(later());
    expect(seen).toEqual(["mine", "relayed"]);
    world.store.recover();
    await world.outcome(held);
  });
});
