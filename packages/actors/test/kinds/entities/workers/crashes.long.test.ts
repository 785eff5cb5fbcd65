import { expect, it } from "vitest";
import { explained, numbered, type Run, type WorkerNode, WorkerWorld } from "../../../support/worker-world.js";

/** The leases of killed nodes have to expire before the simulation looks for leftover timers. */
const LEASE_MS = 30_000;

/** Kills the node of worker 0 as soon as that runs, and starts a new node. */
async function crash(world: WorkerWorld): Promise<WorkerNode[]> {
  const find = () => world.active.find(({ key }) => key === "0");
  await world.clock.until(() => find() !== undefined, 120_000, "that the worker runs");
  world.kill((find() as Run).system);
  await world.united(world.running, 60_000);
  return await world.add(1);
}

it("a worker that crashes each owner backs off and is named, also on new nodes, until it is restarted", async () => {
  await using world = new WorkerWorld({ count: 3 });
  const nodes = await world.add(3);
  for (let crashes = 0; crashes < 4; crashes++) nodes.push(...(await crash(world)));
  await world.clock.advance(15_000);
  const survivors = nodes.filter(({ system }) => world.isRunning(system));
  const error = expect.stringContaining("may crash its process: 3 nodes went down");
  expect(survivors.flatMap((node) => explained(node).missing)).toMatchObject([
    { key: "0", waitsFor: "backoff", failures: 3, error },
  ]);
  expect(world.logged).toContainEqual(expect.objectContaining({ key: "0", failures: 3 }));

  await world.outcome((survivors[0] as WorkerNode).pumps.restart("0"));
  await world.clock.advance(100);
  expect([world.activeKeys, world.overlaps]).toEqual([numbered(3), []]);
  await world.clock.advance(LEASE_MS);
});

it("crashes that are more than 30 s apart delay no worker", async () => {
  await using world = new WorkerWorld({ count: 1 });
  await world.add(2);
  await crash(world);
  await world.clock.advance(40_000);
  await crash(world);
  expect([world.activeKeys, world.logged.filter(({ key }) => key !== undefined)]).toEqual([["0"], []]);
  await world.clock.advance(LEASE_MS);
});

it("a worker that has only thrown for 30 s is not blamed for the next crash", async () => {
  await using world = new WorkerWorld({ count: 1, minBackoffMs: 15_000, maxBackoffMs: 20_000 });
  await world.add(2);
  await crash(world);
  const { work } = world;
  world.work = () => Promise.reject(new Error("closed"));
  await crash(world);
  await world.clock.advance(150_000);
  world.work = work;
  world.logged.length = 0;
  await crash(world);
  await world.clock.advance(LEASE_MS);
  expect(world.logged.map(({ err }) => String(err)).join()).not.toContain("2 nodes went down");
});

it("the only host counts crashes in the store, until the worker is restarted and has run for 30 s", async () => {
  await using world = new WorkerWorld({ count: 1, store: true });
  const stored = () => world.store.read({ collection: "simulated/workers/pump", key: "0" })?.state ?? null;
  let [node] = (await world.add(1)) as [WorkerNode];
  expect(stored()).toBeNull();
  for (let crashes = 0; crashes < 5; crashes++) {
    await world.clock.until(() => world.active.length > 0, 120_000, "that the worker runs");
    world.kill(node.system);
    [node] = (await world.add(1)) as [WorkerNode];
  }
  await world.clock.advance(15_000);
  expect(explained(node).missing).toMatchObject([{ key: "0", waitsFor: "backoff", failures: 4 }]);

  await world.outcome(node.pumps.restart("0"));
  await world.clock.advance(1_000);
  expect([world.activeKeys, stored()]).toEqual([["0"], expect.stringContaining('"run"')]);
  await world.clock.advance(31_000);
  expect([world.activeKeys, stored()]).toEqual([["0"], null]);
});
