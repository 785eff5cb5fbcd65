import { type ClusterSettings, type ClusterSystem, keepMajority, leaseMajority } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { areUnited, statusOf } from "../../../testkit/test/support/simulation.js";
import { cutOff, formed, hostsOf, isUp, unplug, worldWith } from "./support.js";

const HOUR_MS = 3_600_000;

describe("a decision by lease", () => {
  it.each([12, 20])(
    "a node that is cut off from %i goes down, and the others outlive a further crash",
    async (size) => {
      await using world = worldWith(leaseMajority());
      const others = await formed(world, size);
      const lone = others.pop() as ClusterSystem;
      cutOff(world, [lone]);
      await world.clock.until(() => !isUp(lone), 15_000);
      world.kill(others.splice(5, 1)[0] as ClusterSystem);
      await world.clock.advance(60_000);
      expect(areUnited(others)).toBe(true);
    },
  );

  it.each([0, 1])("it holds for node %i of two, which wakes from a pause of an hour", async (paused) => {
    await using world = worldWith(leaseMajority());
    const systems = await formed(world, 2);
    const [late] = systems.splice(paused, 1) as [ClusterSystem];
    cutOff(world, [late]);
    world.pause(late, HOUR_MS);
    await world.clock.advance(HOUR_MS + 60_000);
    expect([isUp(late), areUnited(systems)]).toEqual([false, true]);
  });

  it("it holds for the founder, which has the lease of the formation, if its registry answers an hour later", async () => {
    await using world = worldWith(leaseMajority({ withoutMs: 2 * HOUR_MS }));
    const [late, ...others] = await formed(world, 3);
    cutOff(world, [late]);
    world.leases.cutOff(hostsOf([late]));
    await world.clock.advance(HOUR_MS);
    world.leases.recover();
    await world.clock.advance(120_000);
    expect([late.cluster.membership.size, areUnited(others)]).toEqual([3, true]);
  });

  it("it holds for the founder if that one waits an hour before it asks", async () => {
    await using world = worldWith(leaseMajority());
    const patient = (settings: ClusterSettings) => {
      settings.downing = leaseMajority({ stableMs: HOUR_MS });
    };
    const [late, second] = [await world.start({ configure: patient }), await world.start()];
    await world.united([late, second]);
    const others = [second, await world.start()];
    await world.united([late, ...others]);
    cutOff(world, [late]);
    await world.clock.advance(HOUR_MS + 60_000);
    expect([isUp(late), areUnited(others)]).toEqual([false, true]);
  });

  it("a side that asks late goes on if there is no other one", async () => {
    await using world = worldWith(leaseMajority());
    const [left, dead] = (await formed(world, 2)) as [ClusterSystem, ClusterSystem];
    world.pause(left, 120_000);
    unplug(world, dead);
    await world.clock.advance(120_000);
    await world.united([left], 30_000);
  });

  it("new nodes that are cut off before they are up form no second cluster", async () => {
    await using world = worldWith(leaseMajority());
    const members = await formed(world, 3);
    const [leader] = members;
    world.network.cut(hostsOf([leader]), ["10.0.0.4", "10.0.0.5"]);
    const newcomers = await world.startMany(2);
    await world.clock.until(() => newcomers.every(({ cluster }) => cluster.membership.size === 5));
    cutOff(world, newcomers);
    await world.clock.advance(90_000);
    expect([newcomers.filter(isUp), areUnited(members)]).toEqual([[], true]);
  });

  it("a node that keeps the lease of an earlier decision gives way when it is cut off itself", async () => {
    await using world = worldWith(leaseMajority());
    const [oldest, dead, ...others] = await formed(world, 5);
    world.kill(dead as ClusterSystem);
    await world.united([oldest, ...others]);
    cutOff(world, [oldest]);
    await world.clock.advance(90_000);
    expect([isUp(oldest), areUnited(others)]).toEqual([false, true]);
  });

  it.each([4, 5])("of %i nodes, the rest waits for the lease of a decider that has died with it", async (size) => {
    await using world = worldWith(leaseMajority());
    const [decider, silent, ...others] = await formed(world, size);
    unplug(world, silent as ClusterSystem);
    await world.clock.until(() => world.leases.store.ownerOf("simulated/$majority") !== undefined);
    unplug(world, decider);
    await world.united(others, 40_000);
  });
});

it("an oldest node that loses half of its packets does not down its peers one after the other", async () => {
  let downed = 0;
  for (let seed = 1; seed <= 8; seed++) {
    const world = worldWith(leaseMajority(), { seed });
    const [lossy, ...peers] = await formed(world, 7);
    world.network.impair({ loss: 0.5 }, { from: hostsOf([lossy]) });
    await world.clock.advance(60_000);
    downed += peers.filter((peer) => !isUp(peer)).length;
    for (const system of world.running) world.kill(system);
  }
  // A link that stays broken costs one of its ends.
  expect(downed).toBeLessThanOrEqual(1);
});

describe("nodes that are not up", () => {
  it("a replacement that keeps restarting does not put off the downing of the dead leader", async () => {
    await using world = worldWith(keepMajority());
    const [leader, second] = (await formed(world, 3)) as [ClusterSystem, ClusterSystem];
    world.kill(leader);
    for (let restarts = 0; restarts < 4; restarts++) {
      await world.clock.advance(1_000);
      const replacement = await world.start();
      await world.clock.advance(2_000);
      if (!isUp(replacement)) world.kill(replacement);
    }
    expect([statusOf(leader, second), isUp(second)]).toEqual(["unknown", true]);
  });

  it("a new node that does not reach the leader does not hold up the next one", async () => {
    await using world = worldWith(keepMajority());
    const [leader] = await formed(world, 3);
    world.network.cut(hostsOf([leader]), ["10.0.0.4"]);
    const bad = await world.start();
    await world.clock.advance(100);
    const healthy = await world.start();
    await world.clock.until(() => isUp(healthy), 1_500);
    expect(statusOf(bad, leader)).toBe("joining");
  });
});
