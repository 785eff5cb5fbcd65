import { DistributedActor, startTask, type TaskRun } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { expect, it } from "vitest";
import { leaveWithin, signal } from "../../../cluster/test/sides/leave-within.js";
import { codeOf, MisbehavingWorld } from "../support/misbehaving-world.js";

const KEYS = Array.from({ length: 50 }, (_, at) => `key ${at}`);

class Import extends DistributedActor.with("start") {
  start(): void {
    startTask(this.context.storage, "import");
  }

  onTask(_name: string, { signal }: TaskRun): Promise<void> {
    return sleep(this.context.clock, 60_000, signal);
  }
}

/** Two nodes. The second one has all keys, and runs a task that outlasts its leave. */
async function withTask(world: MisbehavingWorld) {
  const [staying, leaving] = [await world.add(), await world.add()];
  const imports = entities(leaving.system).host("import", { actor: Import, store: world.store.connect(world.clock) });
  await world.outcome(imports.get("ada").start());
  await world.clock.advance(1_000);
  return [staying, leaving] as const;
}

it("a task that delays the leave costs the entities of other types no state", async () => {
  await using world = new MisbehavingWorld();
  const [staying, leaving] = await withTask(world);
  await world.outcome(Promise.all(KEYS.map((key) => staying.tallies.get(key).add())));
  signal(leaving.system);
  // The times of `gracefulShutdown` with its defaults.
  const left = world.take(3_000).then(() => leaveWithin(leaving.system, 5_800));
  const calls: Promise<number | string>[] = [];
  for (const key of KEYS) {
    calls.push(staying.tallies.get(key).add(3_000).catch(codeOf));
    await world.clock.advance(150);
  }
  expect(new Set(await world.clock.settle(Promise.all(calls)))).toEqual(new Set([2]));
  await world.clock.settle(left);
  expect(await leaving.system.terminated).toEqual({ reason: "left" });
});

it("a state that is lost while the node waits for its tasks is counted", async () => {
  await using world = new MisbehavingWorld({ hookTimeoutMs: 2_000 });
  const [staying, leaving] = await withTask(world);
  await world.outcome(staying.tallies.get("ada").add());
  world.usual = { failures: Infinity };
  await world.clock.settle(leaveWithin(leaving.system, 17_000));
  expect(await leaving.system.terminated).toEqual({ reason: "left", lostStates: 1 });
});

it.each([
  [3_000, 2],
  [46_000, 1],
])(
  "an onPassivate that fails is repeated for 4 s: after %i ms of failures, the count is %i",
  async (failsMs, count) => {
    await using world = new MisbehavingWorld();
    const [staying, leaving] = await withTask(world);
    await world.outcome(staying.tallies.get("ada").add());
    world.usual = { failures: Infinity };
    const left = leaveWithin(leaving.system, 50_000);
    await world.clock.advance(failsMs);
    world.usual = {};
    await world.clock.settle(left);
    expect(await world.outcome(staying.tallies.get("ada").add())).toBe(count);
  },
);

it("entities without tasks stay after the signal, because all other nodes may have got one too", async () => {
  await using world = new MisbehavingWorld();
  const [staying, leaving] = [await world.add(), await world.add()];
  signal(leaving.system);
  await world.clock.advance(3_000);
  expect(await world.outcome(staying.tallies.get("ada").host())).toBe(leaving.system.cluster.self.host);
});
