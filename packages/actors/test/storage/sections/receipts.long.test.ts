import { hasCommitted, isSafeToRepeat, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { addMany, type Box, keysUpTo, type Script, type StoredNode, StoredWorld } from "../../support/stored-world.js";

const keyed = ({ boxes }: StoredNode, idempotencyKey = "注文-1") =>
  withOptions(boxes.get("a"), { idempotencyKey, timeoutMs: 60_000 });
const errorOf = (world: StoredWorld, call: Promise<unknown>) => world.outcome(call.catch((error) => error));
type Three = [StoredNode, StoredNode, StoredNode];

describe("a call with an idempotencyKey", () => {
  it("gets its first result again on any node, after a restart and after clear()", async () => {
    await using world = new StoredWorld();
    const [other, owner] = (await addMany(world, 2)) as Three;
    const big = world.script((storage) => [storage.list("log").append(1), new Date(0), "x".repeat(20_000)]);
    const calls = (node: StoredNode) =>
      world.outcome(Promise.all([keyed(node).run(big), ...keysUpTo(300).map((key) => keyed(node, key).add())]));
    const first = await calls(owner);
    await world.run(owner.boxes.get("a"), (storage) => storage.clear());
    await world.outcome(owner.boxes.restart("a"));
    expect([await calls(other), first.at(-1), world.stored("a")]).toEqual([first, 300, {}]);
    expect(await world.outcome(withOptions(keyed(other, "k0"), { timeoutMs: 900 }).add(undefined))).toBe(1);
    expect(await world.outcome(keyed(other, "k0").add(2))).toBe("INVALID_ARGUMENTS");
  });

  it("is neither failed nor doubled by a crash of its owner", async () => {
    await using world = new StoredWorld();
    const [caller, , owner] = (await addMany(world, 3)) as Three;
    world.store.onWrite = ({ state }) =>
      void (state?.includes('"count":50') && world.running.includes(owner.system) && world.kill(owner.system));
    const results = await world.outcome(Promise.all(keysUpTo(50).map((key) => keyed(caller, key).add())));
    expect([new Set<unknown>(results).size, world.stored("a"), world.running.length]).toEqual([50, { count: 50 }, 2]);
  });

  it.each<[string, Script]>([
    ["flushed", (storage) => storage.flush()],
    ["called another entity", (_, context) => context.entity<Box>("box", "b").add()],
  ])("does not run again after a crash if its method has %s", async (_, effect) => {
    await using world = new StoredWorld();
    const [caller, , owner] = (await addMany(world, 3)) as Three;
    const script = world.script(async (storage, context) => {
      await effect(storage, context);
      if (world.running.includes(owner.system)) world.kill(owner.system);
      await sleep(context.clock, 100);
    });
    const error = await errorOf(world, keyed(caller).run(script));
    expect([error, isSafeToRepeat(error)]).toMatchObject([{ code: "NOT_CONFIRMED", hasCommitted: true }, false]);
  });

  it("runs again after an error only if it has not committed", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    let runs = 0;
    const script = world.script(async (storage) => {
      storage.set("runs", ++runs);
      if (runs === 2) await storage.flush();
      throw new Error(`run ${runs}`);
    });
    const errors: unknown[] = [];
    while (errors.length < 3) errors.push(await errorOf(world, keyed(node).run(script)));
    expect([errors.map(hasCommitted), String(errors[2]), runs]).toEqual([
      [false, true, true],
      expect.stringContaining("run 2"),
      2,
    ]);
  });

  it("waits for the first one in a reentrant actor", async () => {
    await using world = new StoredWorld({ reentrant: true });
    const node = await world.add();
    const script = world.script(async (storage, { clock }) =>
      sleep(clock, 50).then(() => storage.list("log").append(1)),
    );
    expect(await world.outcome(Promise.all([keyed(node).run(script), keyed(node).run(script)]))).toEqual([0, 0]);
  });

  it("is remembered for its lifetime, after which the record has format 1 again", async () => {
    await using world = new StoredWorld({ receiptLifetimeMs: 60_000, idleMs: 5_000 });
    const node = await world.add();
    await world.outcome(Promise.all(keysUpTo(200).map((key) => keyed(node, key).add())));
    await world.clock.advance(30_000);
    await world.outcome(keyed(node).add());
    await world.clock.advance(59_000);
    expect(await world.outcome(Promise.all([keyed(node).add(), keyed(node, "k0").add()]))).toEqual([201, 202]);
    await world.clock.advance(100_000);
    const state = '{"format":1,"migrations":0,"values":{"count":202}}';
    expect([world.recordOf("a"), await world.pages(), world.fired]).toMatchObject([{ state, alarms: [] }, [], []]);
  });

  it("is refused by an actor without a store, and for a stream", async () => {
    await using world = new StoredWorld();
    expect(
      await world.outcome(
        keyed(await world.add())
          .follow()
          .next(),
      ),
    ).toBe("INVALID_OPTION");
    await using plain = new StoredWorld({ store: false });
    const node = await plain.add();
    expect(await plain.outcome(keyed(node).add(0))).toBe("INVALID_OPTION");
    expect(() => keyed(node, "")).toThrow(/idempotencyKey is ""/);
  });
});

it.each([0, 1])("a call from node %i that throws after an early commit says so in its error", async (at) => {
  await using world = new StoredWorld();
  const { boxes } = (await addMany(world, 2))[at] as StoredNode;
  const failing =
    (isWriting: boolean): Script =>
    async (storage) => {
      if (isWriting) storage.set("count", 90);
      await boxes.get("b").add();
      throw new Error("no");
    };
  expect(hasCommitted(await errorOf(world, world.call(boxes.get("a"), failing(false))))).toBe(false);
  expect(hasCommitted(await errorOf(world, world.call(boxes.get("a"), failing(true))))).toBe(true);
});
