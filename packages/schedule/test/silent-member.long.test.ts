import { type ClusterSystem, leaseMajority } from "@rollcall/cluster";
import { expect, it } from "vitest";
import { formed, unplug, worldWith } from "../../cluster/test/sides/support.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { schedule } from "../src/index.js";

it.each(["a backend", "a lease"])(
  "with %s, a job with a store is on time while a member is silent",
  async (arbiter) => {
    await using world = arbiter === "a backend" ? new Simulation({ backend: true }) : worldWith(leaseMajority());
    const [host, crashed, silent] = await formed(world, 5);
    const delays: number[] = [];
    const store = world.storeOf(host);
    schedule(
      host,
      "job",
      "* * * * * *",
      ({ scheduledAt }) => delays.push(world.clock.wallTime() - scheduledAt.getTime()),
      { store },
    );
    await world.clock.advance(2_000);
    // After a crash, the job also renews its fence from time to time.
    world.kill(crashed as ClusterSystem);
    await world.clock.advance(5_500 - (world.clock.wallTime() % 1_000));
    delays.length = 0;
    unplug(world, silent as ClusterSystem);
    await world.clock.advance(25_000);
    expect(delays).toHaveLength(25);
    expect(Math.max(...delays)).toBeLessThan(500);
  },
);
