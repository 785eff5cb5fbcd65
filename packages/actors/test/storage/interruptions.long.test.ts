import { startTask, type TaskRun, withOptions } from "@rollcall/cluster/actors";
import { DiscoveryError, sleep } from "@rollcall/core";
import type { RecordWrite } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { codeOf } from "../support/misbehaving-world.js";
import { addMany, Box, keysUpTo, type Script, type StoredNode, StoredWorld } from "../support/stored-world.js";

type Fault = (apply: () => Promise<unknown>) => Promise<unknown>;

/** The next commits of the key `a` each run one of `faults`, and then fail. */
class FaultyWorld extends StoredWorld {
  readonly faults: Fault[] = [];
  readonly sent: RecordWrite[] = [];
  error: Error = new Error("read ECONNRESET");

  override wrap: StoredWorld["wrap"] = (store) => ({
    ...store,
    commit: async (writes, request) => {
      const own = writes.find(({ key }) => key === "a");
      const fault = own && this.faults.shift();
      if (own !== undefined) this.sent.push(own);
      if (fault === undefined) return await store.commit(writes, request);
      await fault(() => store.commit(writes, request));
      throw this.error instanceof DiscoveryError ? this.error : new DiscoveryError("UNAVAILABLE", this.error.message);
    },
  });
}

const loseResponse: Fault = (apply) => apply();
const loseRequest: Fault = async () => {};

describe("an interruption of the store that is shorter than the timeout of calls", () => {
  it.each([
    ["fail", 1],
    ["fail", 3],
    ["stall", 3],
  ] as const)("(%s, %i nodes) fails no call to running or new keys, and restarts no entity", async (fault, size) => {
    await using world = new StoredWorld();
    const [{ boxes }] = (await addMany(world, size)) as [StoredNode];
    await world.outcome(boxes.get("a").add(0));
    world.store[fault]();
    const calls: Promise<unknown>[] = [];
    for (const key of keysUpTo(20)) {
      calls.push(boxes.get("a").add().catch(codeOf), boxes.get(key).add().catch(codeOf));
      await world.clock.advance(200);
    }
    world.store.recover();
    expect(await world.outcome(Promise.all(calls))).toEqual(keysUpTo(20).flatMap((_, at) => [at + 1, 1]));
    expect([world.stored("a"), world.starts.length]).toEqual([{ count: 20 }, 21]);
  });

  it("fails no call that has a longer timeout of its own", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    await world.outcome(boxes.get("a").add());
    world.store.fail();
    const calls = ["a", "new"].map((key) => withOptions(boxes.get(key), { timeoutMs: 30_000 }).add().catch(codeOf));
    await world.clock.advance(20_000);
    world.store.recover();
    expect(await world.outcome(Promise.all(calls))).toEqual([2, 1]);
  });

  it("fails no write to a record that another transaction locks for a while", async () => {
    await using world = new FaultyWorld();
    const box = (await world.add()).boxes.get("a");
    const locked = [{ collection: "simulated/box", key: "a" }];
    world.error = Object.assign(new DiscoveryError("UNAVAILABLE", "the row is locked"), { locked });
    world.faults.push(loseRequest, loseRequest, loseRequest);
    expect(await world.outcome(box.add())).toBe(1);
  });

  it("repeats the write of a task to a locked record no longer than that of a call", async () => {
    await using world = new FaultyWorld();
    const locked = [{ collection: "simulated/box", key: "a" }];
    world.error = Object.assign(new DiscoveryError("UNAVAILABLE", "the row is locked"), { locked });
    const signals: AbortSignal[] = [];
    class Import extends Box {
      async onTask(_name: string, { signal }: TaskRun): Promise<void> {
        if (signals.push(signal) > 1) return;
        world.faults.push(...Array<Fault>(1_000).fill(loseRequest));
        this.add();
        await sleep(world.clock, 60_000, signal);
      }
    }
    const system = await world.start();
    const imports = entities(system).host(
      "box",
      { actor: Import, handsOverCache: true, store: world.wrap(world.storeOf(system)) },
      world,
    );
    await world.run(imports.get("a"), (storage) => startTask(storage, "import"));
    await world.clock.advance(6_000);
    expect(signals[0]?.aborted).toBe(true);
  });

  it("fails no call while new credentials are on their way", async () => {
    await using world = new FaultyWorld();
    const box = (await world.add()).boxes.get("a");
    world.error = new DiscoveryError("UNAUTHENTICATED", "password authentication failed");
    world.faults.push(loseRequest, loseRequest, loseRequest);
    expect(await world.outcome(box.add())).toBe(1);
  });
});

describe("a commit with an unknown outcome", () => {
  const add: Script = (storage) => storage.set("count", 2);
  const setAlarm: Script = (storage) => storage.setAlarm("later", 4e12);
  const flush: Script = (storage) => storage.flush();

  it.each(Object.entries({ add, setAlarm, flush }))(
    "of %s is confirmed after several lost responses",
    async (_, script) => {
      await using world = new FaultyWorld();
      const box = (await world.add()).boxes.get("a");
      await world.outcome(box.add());
      world.faults.push(loseRequest, loseResponse, loseResponse);
      expect(await world.run(box, script)).toBeUndefined();
      expect([await world.outcome(box.add()), world.starts]).toEqual([script === add ? 3 : 2, ["a"]]);
    },
  );

  // PostgreSQL's manual, "Synchronous Replication": a transaction whose wait for the standby ends is committed locally.
  it("is confirmed only by a later commit, because a visible write may not have reached the replicas", async () => {
    await using world = new FaultyWorld();
    const box = (await world.add()).boxes.get("a");
    world.faults.push(loseResponse);
    expect(await world.outcome(box.add())).toBe(1);
    expect(world.sent.at(-1)).toMatchObject({ version: (world.sent[0]?.version ?? 0) + 1, state: undefined });
  });

  it.each(Object.entries({ add, flush }))(
    "of %s is not confirmed if SQL has changed the record instead",
    async (_, script) => {
      await using world = new FaultyWorld();
      const box = (await world.add()).boxes.get("a");
      await world.outcome(box.add());
      const state = JSON.stringify({ format: 1, migrations: 0, values: { count: 100 } });
      world.faults.push(() => world.store.connect().commit([{ ...(world.sent.at(-1) as RecordWrite), state }]));
      expect([await world.run(box, script), await world.outcome(box.add())]).toEqual(["NOT_CONFIRMED", 101]);
    },
  );
});

describe("in a long outage", () => {
  it("writes fail at once, their keys stay readable, and the first write afterwards succeeds", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add(7));
    world.store.fail();
    await world.clock.advance(10_000);
    const began = world.clock.now();
    for (const _ of keysUpTo(3)) {
      expect([await world.outcome(box.add()), await world.outcome(box.add(0))]).toEqual(["NOT_CONFIRMED", 7]);
    }
    expect(world.clock.now() - began).toBeLessThan(1_000);
    world.store.recover();
    expect([await world.outcome(box.add()), world.stored("a")]).toEqual([8, { count: 8 }]);
  });

  it("a key whose write may be stored is not read from memory", async () => {
    await using world = new FaultyWorld();
    const box = (await world.add()).boxes.get("a");
    await world.outcome(box.add(7));
    world.faults.push((apply) => apply().then(() => world.store.fail()));
    expect([await world.outcome(box.add()), await world.outcome(box.add(0))]).toEqual([
      "NOT_CONFIRMED",
      "STORE_UNAVAILABLE",
    ]);
  });

  it("the requests of a node do not grow with the writes that wait", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    await world.outcome(Promise.all(keysUpTo(200).map((key) => boxes.get(key).add())));
    const requests = () => Object.values(world.store.requests).reduce((sum, each) => sum + each);
    world.store.fail();
    const before = requests();
    for (const key of keysUpTo(200)) {
      boxes.get(key).add().catch(codeOf);
      await world.clock.advance(20);
    }
    expect(requests() - before).toBeLessThan(50);
  });
});

it("a load that notices a restore of the database waits for a new tenure, and does not block the process", async () => {
  await using world = new StoredWorld();
  const { boxes } = await world.add();
  for (const key of keysUpTo(5)) await world.outcome(boxes.get(key).add());
  await world.clock.advance(1_000);
  const restore = world.store.backUp();
  await world.outcome(boxes.get("lost").add());
  restore();
  expect(await world.outcome(boxes.get("new").add())).toBe(1);
  expect(world.logged).toContainEqual(expect.objectContaining({ message: expect.stringContaining("gone back") }));
});
