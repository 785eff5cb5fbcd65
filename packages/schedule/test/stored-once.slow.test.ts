import type { ClusterSystem } from "@rollcall/cluster";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { seeds } from "../../membership/test/support/seeds.js";
import { eachSecond } from "./support/job-world.js";
import { hostOf, StoredJobWorld } from "./support/stored-job-world.js";

const LOST = "the node of a scheduled job is gone, and did not report the end of a run";

function expectEachOnce({ times }: StoredJobWorld, until: string, step = 1): void {
  const sorted = times.toSorted().filter((time) => time <= until);
  expect(sorted).toEqual(eachSecond(sorted[0] as string, until, step));
}

describe("a job with a store", () => {
  it.each(seeds(2))("runs each time once, on one of two sides that go on (seed %i)", async (seed) => {
    await using world = new StoredJobWorld("* * * * * *", {}, seed);
    const nodes = await world.startHosts(4);
    await world.advanceTo("08:00:10");
    world.split(nodes);
    await world.advanceTo("08:01:02");
    expectEachOnce(world, "08:01:00");
    expect(new Set(world.runs.filter(({ at }) => at > "08:00:40").map(({ on }) => on)).size).toBe(1);
  });

  it("runs each time once if two sides fence each other in a store whose commits are slow", async () => {
    await using world = new StoredJobWorld("*/20 * * * * *", {}, 1, () => 100);
    // The second side begins half a step later, so each side claims while the other one commits.
    world.wrap = (store) => {
      const isSecond = world.systems.length > 2;
      const lagMs = () => (isSecond && world.clock.wallTime() % 20_000 < 100 ? 600 : 0);
      return {
        ...store,
        claim: (ids) => sleep(world.clock, lagMs()).then(() => store.claim(ids)),
        commit: (writes) => sleep(world.clock, 1_000).then(() => store.commit(writes)),
      };
    };
    world.split(await world.startHosts(4));
    await world.advanceTo("08:03:19");
    expectEachOnce(world, "08:03:00", 20);
    expect(world.times[0]).toBe("08:00:20");
  });

  it("runs on the side of a partition that reaches the store, and the other side repeats nothing later", async () => {
    await using world = new StoredJobWorld("*/5 * * * * *", { missed: "run-once", lateMs: 30_000 });
    const nodes = await world.startHosts(4);
    await world.advanceTo("08:00:11");
    world.split(nodes);
    world.store.cutOff(nodes.slice(0, 2).map(hostOf));
    await world.advanceTo("08:01:30");
    world.store.recover();
    await world.advanceTo("08:02:03");
    expectEachOnce(world, "08:02:00", 5);
    expect(world.said).not.toContain("a scheduled job was missed");
  });

  it("moves away from a node that has lost the store, and back only between two runs", async () => {
    await using world = new StoredJobWorld("0 * * * * *");
    world.work = () => sleep(world.clock, 40_000);
    const [owner] = (await world.startHosts(3)) as [ClusterSystem];
    await world.advanceTo("08:00:20");
    world.store.cutOff([hostOf(owner)]);
    await world.advanceTo("08:01:05");
    world.store.recover();
    await world.advanceTo("08:02:45");
    expect(world.runs.map(({ at, on }) => [at, on === owner])).toEqual([
      ["08:01:00", false],
      ["08:02:00", true],
    ]);
    expect(world.explained?.lastResult).toMatchObject({ outcome: "succeeded" });
    expect(world.said.filter((message) => /signal|interrupted/.test(message))).toEqual([]);
  });

  it("runs a time once if its owner is paused between the commit and the run", async () => {
    await using world = new StoredJobWorld("*/10 * * * * *");
    const [owner] = (await world.startHosts(3)) as [ClusterSystem];
    await world.advanceTo("08:00:15");
    world.store.onWrite = () => {
      world.store.onWrite = undefined;
      world.pause(owner, 30_000);
    };
    await world.advanceTo("08:01:05");
    expect(new Set(world.times).size).toBe(world.times.length);
    expect(world.times).toEqual(expect.arrayContaining(eachSecond("08:00:30", "08:01:00", 10)));
    expect(world.said).toContain(LOST);
  });

  it.each(seeds(2))("runs each time once or reports it, while the store loses responses (seed %i)", async (seed) => {
    await using world = new StoredJobWorld("*/2 * * * * *", {}, seed);
    const nodes = await world.startHosts(4);
    world.split(nodes);
    await world.advanceTo("08:00:30");
    world.store.loseResponses(0.4);
    await world.advanceTo("08:01:20");
    world.store.recover();
    await world.advanceTo("08:01:31");
    // The job may change sides after a claim whose response was lost.
    const ran = world.times.filter((time) => time <= "08:01:30").toSorted();
    const due = eachSecond(ran[0] as string, "08:01:30", 2);
    expect(ran).toEqual(due.filter((time) => ran.includes(time)));
    expect(due.length - ran.length).toBeLessThanOrEqual(world.said.filter((line) => line === LOST).length);
  });

  it("runs each time once, and logs nothing, in a rolling restart with a slow store", async () => {
    await using world = new StoredJobWorld("* * * * * *", {}, 1, [100, 200]);
    const nodes = await world.startHosts(3);
    // Each node leaves while the commit of a claim is on its way.
    for (const [index, old] of nodes.entries()) {
      await world.startHosts(1);
      await world.advanceTo(`08:00:${index + 1}5.200`);
      await world.leave(old);
    }
    await world.advanceTo("08:00:51");
    expectEachOnce(world, "08:00:50");
    expect(world.said).toEqual([]);
  });

  it("repeats a run once that a leave has interrupted while the store was away", async () => {
    await using world = new StoredJobWorld("* * * * *");
    world.work = async ({ signal }) => {
      await sleep(world.clock, 10_000, signal);
      signal.throwIfAborted();
    };
    const nodes = await world.startHosts(4);
    await world.advanceTo("08:01:05");
    world.store.fail();
    for (const node of nodes.slice(0, 2)) await world.leave(node);
    world.store.recover();
    await world.advanceTo("08:01:55");
    expect(world.times).toEqual(["08:01:00", "08:01:00"]);
    expect(world.said).not.toContain(LOST);
  });
});

describe("after a restart of all nodes, a job with a store", () => {
  it.each([
    ["skip", ["08:01:00", "08:05:00"]],
    ["run-once", ["08:01:00", "08:04:00", "08:05:00"]],
  ] as const)("knows its last run, and follows missed: %s", async (missed, times) => {
    await using world = new StoredJobWorld("* * * * *", { missed, lateMs: 5_000 });
    const nodes = await world.startHosts(2);
    await world.advanceTo("08:01:30");
    await world.clock.settle(Promise.all(nodes.map((node) => node.shutdown())));
    await world.advanceTo("08:04:20");
    world.work = () => sleep(world.clock, 20_000);
    await world.startHosts(2);
    await world.advanceTo("08:04:35");
    expect(world.explained).toMatchObject({
      lastRun: `2027-06-01T${times.at(-2)}.000Z`,
      lastResult: { outcome: "succeeded" },
    });
    await world.advanceTo("08:05:30");
    expect(world.times).toEqual(times);
    expect(world.said).toEqual(["a scheduled job was missed"]);
  });

  it.each([
    ["at-most-once", ["08:01:00"]],
    ["at-least-once", ["08:01:00", "08:01:00"]],
  ] as const)("reports an interrupted run once, and follows guarantee: %s", async (guarantee, times) => {
    await using world = new StoredJobWorld("* * * * *", { guarantee });
    world.work = () => world.runs.length === 1 && new Promise(() => {});
    await world.startHosts(2);
    for (const time of ["08:01:05", "08:01:35"]) {
      await world.advanceTo(time);
      world.killAll();
      await world.startHosts(2);
    }
    await world.advanceTo("08:01:59");
    expect(world.times).toEqual(times);
    expect(world.said).toEqual([LOST]);
    expect(world.explained?.lastResult?.outcome).toBe(times.length === 1 ? "lost" : "succeeded");
  });
});
