import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { aborted, explained, numbered, type WorkerNode, WorkerWorld } from "../../../support/worker-world.js";

async function alone(world: WorkerWorld): Promise<WorkerNode> {
  return (await world.add(1))[0] as WorkerNode;
}

describe("a worker that fails", () => {
  const FAILURES = {
    throws: () => Promise.reject(new Error("no connection")),
    returns: () => {},
  };

  it.for(["throws", "returns"] as const)(
    "because it %s starts again with backoff, and affects no other",
    async (how) => {
      await using world = new WorkerWorld({ count: 2, maxBackoffMs: 8_000 });
      const signals: AbortSignal[] = [];
      world.work = (signal, key) => (key === "0" ? aborted(signal) : signals.push(signal) && FAILURES[how]());
      const node = await alone(world);
      await world.clock.advance(40_000);
      for (const [at, ms] of [1_000, 2_000, 4_000, 8_000, 8_000].entries()) {
        expect(Math.abs((world.gapsOf("1")[at] as number) / ms - 1)).toBeLessThan(0.25);
      }
      expect(Math.max(...world.gapsOf("1"))).toBeLessThanOrEqual(8_001);
      expect(world.gapsOf("0")).toEqual([]);
      expect(signals.every((signal) => signal.aborted)).toBe(true);
      const error = expect.stringContaining(how === "throws" ? "no connection" : "returned before its signal");
      const missing = [{ key: "1", waitsFor: "backoff", failures: signals.length, error }];
      expect(explained(node)).toMatchObject({ wanted: 2, running: 1, failing: 1, missing });
      expect(world.logged[0]).toMatchObject({
        type: "pump",
        key: "1",
        message: expect.stringContaining("worker failed"),
      });

      world.work = aborted;
      await world.outcome(node.pumps.restart("1"));
      await world.clock.advance(50);
      expect(explained(node)).toMatchObject({ running: 2, missing: [], shortForMs: 0 });
    },
  );

  it("begins with the shortest backoff again after a long run", async () => {
    await using world = new WorkerWorld({ count: 1, maxBackoffMs: 8_000 });
    world.work = (signal, _, { clock }) => sleep(clock, 10_000, signal);
    await alone(world);
    await world.clock.advance(60_000);
    expect(Math.max(...world.gapsOf("0"))).toBeLessThan(11_300);
  });

  it("because of an outage of its store runs soon after it, and after the next one", async () => {
    await using world = new WorkerWorld({ count: 1, store: true });
    world.work = async (signal, _, { clock, storage }) => {
      for (; !signal.aborted; await sleep(clock, 100, signal)) {
        storage.set("at", clock.now());
        await storage.flush();
      }
    };
    await alone(world);
    for (const outageMs of [20_000, 2_000, 2_000]) {
      world.store.fail();
      await world.clock.advance(outageMs);
      world.store.recover();
      await world.clock.advance(3_000);
      expect(world.activeKeys).toEqual(["0"]);
    }
  });

  it("in onActivate is tried again until it starts", async () => {
    await using world = new WorkerWorld({ count: 1 });
    world.onActivate = () => Promise.reject(new Error("no password"));
    const node = await alone(world);
    await world.clock.advance(10_000);
    expect(explained(node).missing).toMatchObject([{ key: "0", error: expect.stringContaining("no password") }]);
    world.onActivate = undefined;
    await world.clock.advance(20_000);
    expect(world.activeKeys).toEqual(["0"]);
  });

  it("by stopping itself does not start again at once", async () => {
    await using world = new WorkerWorld({ count: 1 });
    world.work = (signal, _, context) => {
      void context.stop();
      return aborted(signal);
    };
    await alone(world);
    await world.clock.advance(10_000);
    expect(world.runs).toHaveLength(4);
  });

  it("by ignoring its signal is given up after hookTimeoutMs, and named", async () => {
    await using world = new WorkerWorld({ count: 2, hookTimeoutMs: 5_000 });
    const hanging = Promise.withResolvers<void>();
    world.work = () => hanging.promise;
    await alone(world);
    world.work = aborted;
    await world.add(1);
    expect(world.runs).toHaveLength(2);
    await world.clock.advance(5_000);
    expect(world.runs).toHaveLength(3);
    expect(world.logged).toMatchObject([{ waitedFor: "run", message: expect.stringContaining("is given up") }]);
    hanging.resolve();
  });

  it("to stop in time keeps the others of its shard from running only for a moment", async () => {
    await using world = new WorkerWorld({ count: 2_048 });
    world.work = async (signal, key, { clock }) => {
      await aborted(signal);
      if (Number(key) < 1_024 && world.running.length === 2) await sleep(clock, 20_000);
    };
    const first = await alone(world);
    await world.clock.advance(1_000);
    await world.add(1);
    await world.clock.advance(2_000);
    const stopped = 2_048 - world.active.length;
    world.kill(first.system);
    await world.clock.advance(30_000);
    // Those of the last half second.
    expect(stopped).toBeLessThan(50);
  });

  it("together with a thousand others does not flood the log", async () => {
    await using world = new WorkerWorld({ count: 1_000 });
    world.work = FAILURES.throws;
    const node = await alone(world);
    await world.clock.advance(9_000);
    expect(explained(node).failures).toBeGreaterThan(3_000);
    expect(world.logged.length).toBeLessThan(45);
    expect(world.logged).toContainEqual(expect.objectContaining({ message: "more workers failed than were logged" }));
  });
});

describe("the starts of workers", () => {
  it.for([0.2, 10, 500])("keep to %d a second", async (startsPerSecond) => {
    const count = startsPerSecond * 20;
    await using world = new WorkerWorld({ count, startsPerSecond });
    const node = await alone(world);
    expect(explained(node).missing[0]).toMatchObject({ waitsFor: "rate" });
    await world.clock.advance(8_000);
    expect(world.runs.length / count).toBeCloseTo(0.5, 1);
    await world.clock.advance(11_000);
    expect(world.activeKeys).toEqual(numbered(count));
  });
});

it("a leave that a worker delays names run, and says to pass on the signal", async () => {
  await using world = new WorkerWorld({ count: 1 });
  world.work = () => new Promise(() => {});
  await world.leave(await alone(world));
  const message = expect.stringContaining("Pass the signal of run()");
  expect(world.logged).toContainEqual(expect.objectContaining({ waitedFor: "run", message }));
});
