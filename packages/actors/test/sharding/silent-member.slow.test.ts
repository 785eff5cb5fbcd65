import { actorsOf } from "@rollcall/cluster/internal";
import { describe, expect, it } from "vitest";
import { leaveWithin } from "../../../cluster/test/sides/leave-within.js";
import { unplug } from "../../../cluster/test/sides/support.js";
import { silentWorld } from "../support/silent-world.js";

describe.each(["a backend", "a lease", "the defaults"] as const)("with %s, while a member is silent", (arbiter) => {
  it("a node that leaves serves its keys, singletons and workers until they can move", async () => {
    await using scene = await silentWorld(arbiter);
    unplug(scene.world, scene.silent);
    void leaveWithin(scene.owner, 60_000);
    const { failures, longestCallMs, workerGapMs } = await scene.watch(25);
    expect(failures).toEqual([]);
    expect(Math.max(longestCallMs, workerGapMs)).toBeLessThan(1_500);
    expect(await scene.clock.settle(scene.owner.terminated, 1)).toEqual({ reason: "left" });
  });

  it("nothing stops for a new host until it can move", async () => {
    await using scene = await silentWorld(arbiter);
    const { counters, idle, keys } = scene;
    unplug(scene.world, scene.silent);
    scene.host(idle);
    const { failures, longestCallMs, workerGapMs } = await scene.watch(25);
    expect(failures).toEqual([]);
    expect(Math.max(longestCallMs, workerGapMs)).toBeLessThan(1_500);
    expect(keys.map(counters.ownerOf)).toContain(`${idle.cluster.self}`);
    expect([...scene.working.values()].includes(idle)).toBe(true);
    expect(idle.cluster.explain().actors?.singletons[0]?.host?.phase).toBe("active");
  });
});

it("a node goes on serving if a member falls silent after the node has begun to leave", async () => {
  await using scene = await silentWorld("a lease");
  const { clock, idle, owner, world } = scene;
  // This member hosts nothing, but has to grant each claim.
  actorsOf(owner).onChange(() => world.isRunning(idle) && unplug(world, idle));
  void owner.shutdown();
  const { failures } = await scene.watch(25);
  expect(failures).toEqual([]);
  expect(await clock.settle(owner.terminated, 1)).toEqual({ reason: "left" });
});

it("a node whose keys cannot move hands over their states before its deadline", async () => {
  await using scene = await silentWorld("a lease");
  const { clock, counters, keys, owner, silent, world } = scene;
  const add = () => clock.settle(Promise.all(keys.slice(0, 30).map((key) => counters.get(key).add())));
  await add();
  unplug(world, silent);
  await clock.settle(leaveWithin(owner, 3_000), 3_300);
  expect(await owner.terminated).toEqual({ reason: "left" });
  await clock.advance(25_000);
  expect(new Set(await add())).toEqual(new Set([2]));
});
