import { type ActorRef, DistributedActor, type FailedSend, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it, vi } from "vitest";
import { addMany, Box, keysUpTo, type Script, type StoredNode, StoredWorld } from "../../support/stored-world.js";

const sendTo =
  (key: string, script: number): Script =>
  (storage, context) =>
    storage.send(context.entity(Box, key)).run(script);
const stuckOf = ({ system }: StoredNode) => system.cluster.explain().actors?.storage?.stuckSends;

describe("a send", () => {
  it.each([false, true])(
    "takes effect once and in order in a ring, through lost responses and a crash (reentrant: %s)",
    async (reentrant) => {
      await using world = new StoredWorld({ reentrant });
      const [{ boxes }, , owner] = (await addMany(world, 3)) as [StoredNode, StoredNode, StoredNode];
      const note = (number: number) =>
        world.script(async (storage, { clock }) => {
          await sleep(clock, 5 - (number % 5));
          storage.set("got", [...(storage.get<number[]>("got") ?? []), number]);
        });
      const numbers = keysUpTo(100).map((_, at) => at);
      await world.outcome(
        Promise.all(
          numbers.flatMap((number) =>
            [0, 1, 2].map((at) => world.call(boxes.get(`k${at}`), sendTo(`k${(at + 1) % 3}`, note(number)))),
          ),
        ),
      );
      world.store.loseResponses(0.1);
      await world.clock.advance(100);
      world.kill(owner.system);
      await world.clock.advance(60_000);
      const state = JSON.stringify({ format: 1, migrations: 0, values: { got: numbers } });
      for (const key of keysUpTo(3)) expect(world.recordOf(key)).toMatchObject({ state, alarms: [] });
    },
  );

  it.each([2 ** 31, 2 ** 32])("takes effect once when the numbers of its channel pass %d", async (border) => {
    await using world = new StoredWorld();
    const plant = (key: string, sections: object) =>
      world.plant(key, JSON.stringify({ format: 2, migrations: 0, values: {}, ...sections }));
    const queue = [1, 10, 100, 1_000].map((by) => ({ method: "add", args: [by], at: Math.floor(world.now) }));
    await plant("a", { sends: { "$entity.box.b": { id: "c", done: border - 3, queue } } });
    // The receiver has handled the first send, and its response was lost.
    await plant("b", { received: { c: { last: border - 2, rejected: {} } } });
    const { boxes } = await world.add();
    await world.outcome(boxes.get("a").add(0));
    await world.clock.advance(60_000);
    expect([world.stored("b"), world.recordOf("a")?.state ?? ""]).toEqual([
      { count: 1_110 },
      expect.not.stringContaining("queue"),
    ]);
  });

  it("ends although each attempt takes longer than the sender may be idle", async () => {
    await using world = new StoredWorld({ idleMs: 400 });
    const { boxes } = await world.add();
    world.onActivate = (_, { clock, key }) => sleep(clock, key === "b" ? 2_000 : 0);
    await world.run(boxes.get("a"), (storage) => void storage.send(boxes.get("b")).add());
    await world.clock.advance(120_000);
    expect(world.stored("b")).toEqual({ count: 1 });
  });

  it("is undone with its call, and outlasts clear()", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    void world.call(boxes.get("a"), (storage) => {
      storage.send(boxes.get("b")).add(1);
      storage.clear();
    });
    for (const by of [10, 100]) {
      await world.run(boxes.get("a"), async (storage, { clock }) => {
        storage.send(boxes.get("b")).add(by);
        await sleep(clock, 2_000);
        if (by === 10) throw new Error("no");
      });
    }
    await world.clock.advance(100);
    expect([world.stored("a"), world.stored("b")]).toEqual([undefined, { count: 101 }]);
  });

  it("reaches a thousand receivers, its own sender and a singleton", async () => {
    await using world = new StoredWorld();
    const { boxes, system } = await world.add();
    const single = system.singleton.host(
      "one",
      { actor: Box, handsOverCache: true, store: world.storeOf(system) },
      "one",
      world,
    );
    await world.run(boxes.get("k0"), (storage) => {
      for (const receiver of [single, ...keysUpTo(1_000).map(boxes.get)]) storage.send(receiver).add();
    });
    await world.clock.advance(3_000);
    expect([
      await world.outcome(single.add(0)),
      new Set(keysUpTo(1_000).map((key) => world.stored(key)?.count)),
    ]).toEqual([1, new Set([1])]);
  });

  it("is dropped if a copy arrives after its channel has closed", async () => {
    const late: (() => unknown)[] = [];
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    const target = Object.getPrototypeOf(Reflect.get(boxes.get("b"), Symbol.for("@rollcall/cluster.actorTarget")));
    const { call } = target;
    using _spy = vi.spyOn(target, "call").mockImplementation(function (this: unknown, ...args) {
      if (args[0] === "add") late.push(() => call.apply(this, args));
      return call.apply(this, args);
    });
    const send = () => world.run(boxes.get("a"), (storage) => storage.send(boxes.get("b")).add());
    for (const next of [send, send, () => world.outcome(boxes.restart("b"))]) {
      await next();
      await world.clock.advance(11_000);
      expect(await world.outcome(Promise.resolve(late[0]?.()))).toBe("again");
    }
    expect(world.stored("b")).toEqual({ count: 2 });
  });

  it.each([false, true])(
    "that is rejected reaches onSendFailed, and holds up no later one (partial: %s)",
    async (isPartial) => {
      await using world = new StoredWorld();
      const node = await world.add();
      const seen: FailedSend[] = [];
      let isBroken = true;
      world.onSendFailed = (storage, send) => {
        storage.set("refunds", (storage.get<number>("refunds") ?? 0) + 1);
        if (isBroken) throw new Error("a bug");
        seen.push(send);
      };
      const closed = world.script(async (storage) => {
        storage.set("count", 10);
        if (isPartial) await storage.flush();
        throw new RangeError("closed");
      });
      await world.run(node.boxes.get("a"), sendTo("b", closed));
      await world.run(node.boxes.get("a"), (storage) => storage.send(node.boxes.get("b")).add());
      await world.clock.advance(12_000);
      expect([stuckOf(node), world.stored("b")]).toMatchObject([
        [{ key: "a", isRejected: true, problem: "a bug" }],
        { count: isPartial ? 11 : 1 },
      ]);
      isBroken = false;
      await world.clock.advance(6_000);
      expect(seen).toMatchObject([
        {
          type: "box",
          key: "b",
          method: "run",
          args: [closed],
          isPartial,
          error: { name: "RangeError", message: "closed" },
        },
      ]);
      expect([world.stored("a"), stuckOf(node)]).toEqual([{ refunds: 1 }, undefined]);
    },
  );

  it("stays stored if onSendFailed fails after an early commit, until another hook finishes it", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    let runs = 0;
    world.onSendFailed = async (storage) => {
      storage.set("runs", ++runs);
      await storage.flush();
      throw new Error("a bug");
    };
    await world.run(
      node.boxes.get("a"),
      sendTo(
        "b",
        world.script(() => Promise.reject(new Error("closed"))),
      ),
    );
    await world.clock.advance(12_000);
    expect(stuckOf(node)?.[0]?.problem).toContain("needs a method onCompensationInterrupted");
    class Mended extends Box {
      onCompensationInterrupted({ key }: FailedSend): void {
        this.context.storage.set("finished", key);
      }
    }
    await world.add({ actor: Mended } as object);
    await world.clock.advance(30_000);
    expect(world.recordOf("a")?.state).toBe('{"format":1,"migrations":0,"values":{"runs":1,"finished":"b"}}');
  });

  it("is delivered again if a read-only lookup of its receiver times out, with the earlier writes undone", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    void world.call(boxes.get("rates"), (_, { clock }) => sleep(clock, 2_000));
    const credit = world.script(async (storage) => {
      storage.set("count", (storage.get<number>("count") ?? 0) + 1);
      storage.set("rate", await withOptions(boxes.get("rates"), { readOnly: true, timeoutMs: 500 }).add(0));
    });
    await world.run(boxes.get("a"), sendTo("b", credit));
    await world.clock.advance(5_000);
    expect(world.stored("b")).toEqual({ count: 1, rate: 0 });
  });

  it("gets through although two receivers look each other up at the same moment", async () => {
    await using world = new StoredWorld({}, { seed: 3 });
    const { boxes } = await world.add();
    const pay = (from: string, to: string) => {
      const credit = world.script(async (storage, { clock }) => {
        await sleep(clock, 100);
        storage.set("seen", await withOptions(boxes.get(from), { readOnly: true }).add(0));
      });
      return world.call(boxes.get(from), sendTo(to, credit));
    };
    await world.outcome(Promise.all([pay("a", "b"), pay("b", "a")]));
    await world.clock.advance(30_000);
    expect([world.stored("a"), world.stored("b")]).toEqual([{ seen: 0 }, { seen: 0 }]);
  });

  it("to a healthy receiver has room beside a receiver that is stuck, within a limit for all", async () => {
    await using world = new StoredWorld({ maxStorageBytes: 1_000 });
    const { boxes, system } = await world.add();
    const absent = entities(system).proxy("absent", Box);
    const send = (to: ActorRef<Box>) => world.run(boxes.get("a"), (storage) => storage.send(to).add());
    while ((await send(absent.get("b"))) !== "TOO_LARGE");
    expect(await send(boxes.get("b"))).toBeUndefined();
    const outcomes: unknown[] = [];
    for (const key of keysUpTo(40)) outcomes.push(await send(absent.get(key)));
    expect([outcomes.at(-1), world.stored("b")]).toEqual(["TOO_LARGE", { count: 1 }]);
  });

  it("is shown as stuck while the receiver lacks its method, and arrives after the deploy", async () => {
    class Old extends DistributedActor.with("other") {
      other(): void {}
    }
    await using world = new StoredWorld({ idleMs: 3_000, maxStorageBytes: 300 });
    const node = await world.add();
    const [types, store] = [entities(node.system), world.storeOf(node.system)];
    types.host("later", { actor: Old, store });
    const later = types.proxy("later", Box).get("b");
    const send = (count: number) =>
      world.run(node.boxes.get("a"), (storage) => void keysUpTo(count).map(() => storage.send(later).add()));
    expect([await send(2), await send(5)]).toEqual([undefined, "TOO_LARGE"]);
    await world.clock.advance(30_000);
    const pending = {
      to: 'later "b"',
      method: "add",
      count: 2,
      problem: expect.stringContaining("no distributed method add"),
    };
    expect([stuckOf(node), await world.outcome(node.boxes.inspect("a"))]).toMatchObject([
      [pending],
      { sends: [pending], alarms: [] },
    ]);
    await world.outcome(types.stop("later"));
    types.host("later", { actor: Box, handsOverCache: true, store }, world);
    await world.clock.advance(35_000);
    expect([await world.outcome(later.add(0)), stuckOf(node)]).toEqual([2, undefined]);
  });
});

it("an entity knows its key, and is told of a type or a receiver that it cannot use", async () => {
  await using world = new StoredWorld();
  const { boxes, system } = await world.add();
  const run = (script: Script) => world.clock.settle(world.call(boxes.get("東京/1"), script));
  expect(await run((_, { key }) => key)).toBe("東京/1");
  await expect(run((_, context) => context.entity("bax", "b"))).rejects.toThrow(
    /no type of entities with the name "bax"/,
  );
  await expect(run((storage) => storage.send(system.spawn(Box, "b", world)))).rejects.toThrow(/entity or a singleton/);
  entities(system).proxy("second", Box);
  await expect(run((_, context) => context.entity(Box, "b"))).rejects.toThrow(/several types/);
});
