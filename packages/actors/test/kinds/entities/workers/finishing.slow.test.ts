import { DistributedActor } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { FINISHED, workers } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { leaveWithin } from "../../../../../cluster/test/sides/leave-within.js";
import { aborted, explained, numbered, type WorkerNode, WorkerWorld } from "../../../support/worker-world.js";

async function runOneKey(world: WorkerWorld, workOn: (node: WorkerNode) => WorkerWorld["work"]): Promise<WorkerNode> {
  const [node] = (await world.add(1)) as [WorkerNode];
  world.work = workOn(node);
  await world.addKeys(node, ["a"]);
  await world.clock.advance(5_000);
  return node;
}

const finishAfter =
  (ms: number): WorkerWorld["work"] =>
  (signal, _key, { clock }) =>
    sleep(clock, ms, signal).then(() => FINISHED);

describe("a worker that returns FINISHED", () => {
  it("loses its key, keeps its values, and runs again only if it is added again", async () => {
    await using world = new WorkerWorld({ store: true });
    const found: unknown[] = [];
    const node = await runOneKey(world, () => (_signal, _key, { storage }) => {
      found.push(storage.get("result"));
      storage.set("result", 7);
      return FINISHED;
    });
    expect(explained(node)).toMatchObject({ wanted: 0, running: 0, failures: 0 });
    expect(await world.addKeys(node, ["a"])).toEqual([true]);
    await world.clock.advance(5_000);
    expect([found, world.logged]).toEqual([[undefined, 7], []]);
  });

  it("runs again if its last write fails", async () => {
    await using world = new WorkerWorld({ store: true });
    await runOneKey(world, () => (_signal, _key, { storage }) => {
      world.work = aborted;
      world.store.fail();
      storage.set("result", 7);
      return FINISHED;
    });
    await world.clock.advance(15_000);
    world.store.recover();
    await world.clock.advance(10_000);
    expect(world.activeKeys).toEqual(["a"]);
  });

  it("runs again if its key is added while it finishes", async () => {
    await using world = new WorkerWorld({ store: true });
    const done = Promise.withResolvers<void>();
    const node = await runOneKey(world, () => async (_signal, _key, { storage }) => {
      world.work = aborted;
      await done.promise;
      storage.set("result", 7);
      return FINISHED;
    });
    done.resolve();
    await world.clock.advance(0);
    await world.addKeys(node, ["a"]);
    await world.clock.advance(500);
    expect([world.activeKeys, world.runs.length, world.logged]).toEqual([["a"], 2, []]);
  });

  it("runs once more if its key is added during the run", async () => {
    await using world = new WorkerWorld({ store: true });
    await world.addKeys(await runOneKey(world, () => finishAfter(8_000)), ["a", "a"]);
    await world.clock.advance(20_000);
    expect([world.activeKeys, world.runs.length]).toEqual([[], 2]);
  });

  it.each([true, undefined])("is interrupted by neither a join nor a deploy, with finishes: %s", async (finishes) => {
    await using world = new WorkerWorld({ store: true, finishes });
    const node = await runOneKey(world, () => finishAfter(finishes ? 90_000 : 0));
    world.work = finishAfter(90_000);
    await world.addKeys(node, numbered(6));
    await world.clock.advance(1_000);
    await world.add(1);
    const left = leaveWithin(node.system, 115_000);
    await world.addKeys(node, numbered(6, "new"));
    await world.clock.advance(2_000);
    expect(world.runs).toHaveLength(13);
    await world.clock.settle(left, 95_000);
    await world.clock.advance(10_000);
    expect([world.activeKeys, world.runs.length, world.logged]).toEqual([[], 13, []]);
  });

  it.each([
    [false, 0],
    [undefined, 600_000],
  ])("lets endless workers of its type move, with finishes: %s after %i ms", async (finishes, afterMs) => {
    await using world = new WorkerWorld({ store: true, finishes });
    const node = await runOneKey(world, () => finishAfter(0));
    world.work = aborted;
    await world.addKeys(node, numbered(6));
    await world.clock.advance(afterMs + 1_000);
    await world.add(1);
    expect(world.spread).toEqual([3, 3]);
    await world.clock.settle(leaveWithin(node.system, 115_000), 3_000);
  });

  it("starts at once although a stream keeps its shard from the planned host", async () => {
    await using world = new WorkerWorld({ store: true });
    const begun: string[] = [];
    class Import extends DistributedActor.with("progress") {
      async *progress() {
        for (;;) yield await sleep(this.context.clock, 1_000);
      }

      async run(signal: AbortSignal) {
        begun.push(this.context.key);
        return await sleep(this.context.clock, 90_000, signal).then(() => FINISHED);
      }
    }
    const [first, second] = await world.startMany(2);
    const spec = { actor: Import, store: true, finishes: true } as const;
    const imports = workers(first).host("import", spec);
    workers(second).host("import", spec);
    await world.clock.advance(5_000);
    const keys = numbered(20).filter((key) => imports.ownerOf(key) === imports.ownerOf("0"));
    await world.clock.settle(Promise.all(keys.map((key) => imports.get(key).progress().next())));
    await world.clock.settle(Promise.all(keys.map((key) => imports.add(key))));
    await world.clock.advance(1_000);
    expect(begun.toSorted()).toEqual(keys);
    await world.clock.advance(100_000);
    expect(begun.toSorted()).toEqual(keys);
  });

  it("runs again if its signal had aborted", async () => {
    await using world = new WorkerWorld({ store: true });
    const { pumps } = await runOneKey(world, () => (signal) => aborted(signal).then(() => FINISHED));
    await world.outcome(pumps.restart("a"));
    await world.clock.advance(1_000);
    expect(world.activeKeys).toEqual(["a"]);
  });

  it("fails with the remedy if its type has a count", async () => {
    await using world = new WorkerWorld({ count: 1 });
    world.work = () => FINISHED;
    const [node] = (await world.add(1)) as [WorkerNode];
    expect(explained(node).missing).toMatchObject([{ error: expect.stringContaining("without count") }]);
  });
});

it("a worker that removes its own key does not wait for its own end", async () => {
  await using world = new WorkerWorld({ store: true });
  const seen: boolean[] = [];
  await runOneKey(
    world,
    ({ pumps }) =>
      async (signal, key) =>
        seen.push(await pumps.remove(key), signal.aborted),
  );
  expect([seen, world.activeKeys, world.logged]).toEqual([[true, true], [], []]);
});
