import { type ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { expect, it } from "vitest";
import { leaveWithin } from "../../cluster/test/sides/leave-within.js";
import { cutOff, formed, hostsOf, isUp, worldWith } from "../../cluster/test/sides/support.js";
import { schedule } from "../src/index.js";

it.each([12_000, 17_000])(
  "nothing runs twice if the holder of the lease leaves %i ms after a partition, and the other side gets it",
  async (leavesAfterMs) => {
    await using world = worldWith(leaseMajority());
    const systems = await formed(world, 4);
    const [holder, heir, ...rivals] = systems as [ClusterSystem, ClusterSystem, ...ClusterSystem[]];
    const times: number[] = [];
    let running = 0;
    let most = 0;
    class Owned extends DistributedActor.with("work") {
      work() {}
      onActivate() {
        most = Math.max(most, ++running);
      }
      override onStop() {
        running--;
      }
    }
    for (const system of systems) {
      system.singleton.host("owned", Owned);
      schedule(system, "job", "*/2 * * * * *", ({ scheduledAt }) => void times.push(scheduledAt.getTime()));
    }
    await world.clock.advance(5_000);
    cutOff(world, rivals);
    world.leases.cutOff(hostsOf(rivals));
    await world.clock.advance(leavesAfterMs);
    // The heir is too slow.
    world.leases.cutOff(hostsOf([heir]));
    // With more time, the holder would stay until its instances can move.
    await world.clock.settle(leaveWithin(holder, 1_000));
    await world.clock.advance(15_000);
    const earlier = times.length;
    await world.clock.advance(30_000);
    expect([isUp(heir), rivals.every(isUp), running, most]).toEqual([false, true, 1, 1]);
    expect(times).toEqual([...new Set(times)]);
    expect(times.length).toBeGreaterThan(earlier);
  },
);
