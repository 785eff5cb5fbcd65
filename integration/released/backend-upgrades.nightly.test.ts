import { describe, expect, it } from "vitest";
import { FOURTH_RELEASE } from "./releases.ts";
import {
  expectLargerSideToStay,
  expectOneCluster,
  formCluster,
  hostsOf,
  partition,
  rollForwardAndBack,
  SEEDS,
  SETTLED_MS,
} from "./support/backend-scenarios.ts";
import type { WorldNode } from "./support/backend-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

const release = await findRelease(FOURTH_RELEASE);

/** Moments before, during and after a change of the arbiter, in virtual milliseconds. */
const MOMENTS = [0, 5, 20, 100, 500, 2_000];

const form = (seed: number, layout: string) => formCluster(release, seed, layout);

describe.for(SEEDS)(`nodes of release ${FOURTH_RELEASE} and of today with a backend, seed %i`, (seed) => {
  it.for([
    ["old", "beside"],
    ["old old", "in place of"],
    ["old old old", "beside"],
    ["old old old", "in place of"],
  ] as const)(
    "roll forward and back without a failed call, from [%s] with each node %s the oldest",
    async ([layout, place]) => {
      const { world } = await form(seed, layout);
      await rollForwardAndBack(world, release, place);
    },
  );

  it.for([
    "new | old old",
    "old old | new",
    "old | new new",
    "new new | old",
    "old | new",
    "new | old",
    "new | new old",
    "old | old new",
    "old new | new old",
    "new old | old new new",
    "old new | new old old",
  ])("keep one side and one instance in the partition [%s]", async (layout) => {
    const { side, world } = await form(seed, layout);
    await expectLargerSideToStay(world, side);
  });

  describe.for(["new | new new", "new new | new", "new | new"])(
    "keep one side and one instance in the partition [%s]",
    (layout) => {
      it.for(MOMENTS)("%i ms after the last old node has left", async (ms) => {
        const { clock, side, world } = await form(seed, `old ${layout}`);
        await clock.settle((side[0] as WorldNode).system.shutdown());
        await clock.advance(ms);
        await expectLargerSideToStay(world, side.slice(1));
      });

      it.for([5_000, 55_000, 61_000])("%i ms after the last old node has crashed", async (ms) => {
        const { clock, side, world } = await form(seed, `old ${layout}`);
        world.kill(side[0] as WorldNode);
        await clock.advance(ms);
        await expectLargerSideToStay(world, side.slice(1));
      });

      it.for(MOMENTS)("%i ms after an old node has started on the second side", async (ms) => {
        const { clock, side, world } = await form(seed, layout);
        await world.start(release);
        await clock.advance(ms);
        await partition(world, side);
      });
    },
  );

  it.for(["old | new new", "new | new new", "new | new", "new new | new"])(
    "form no second cluster if the first side of [%s] restarts as old nodes behind a partition",
    async (layout) => {
      const { clock, side, world } = await form(seed, layout);
      const others = world.running.slice(side.length);
      const heal = world.simulated.network.partition(hostsOf(side), hostsOf(others));
      for (const node of side) world.kill(node);
      for (const { host } of side) await world.start(release, host);
      await clock.advance(SETTLED_MS);
      await expectOneCluster(world, others);
      heal();
      await clock.advance(60_000);
      await expectOneCluster(world);
    },
  );

  it.for(["old old", "old new"])(
    "let a new node meet the first of [%s], which has left the listing before the new node started",
    async (layout) => {
      const { clock, world } = await form(seed, layout);
      const { host, id, port } = (world.running[0] as WorldNode).system.cluster.self;
      world.simulated.registry.lie((listing) => listing.filter((instance) => instance.id !== id));
      const newcomer = await world.join(TODAY);
      await clock.settle(newcomer.touch());
      expect(newcomer.system.cluster.explain().protection?.exempt).toContain(`${host}:${port}`);
    },
  );

  describe("after all new nodes have crashed, and old ones have started over their record", () => {
    async function rollBackByCrash() {
      const { clock, world } = await form(seed, "new new new");
      const [first, second, third] = hostsOf(world.running) as [string, string, string];
      for (const node of world.running) world.kill(node);
      const old = [await world.join(release, first), await world.join(release, second)];
      await clock.advance(20_000);
      await expectOneCluster(world);
      return { clock, world, old, freeHost: third };
    }

    it("let new nodes join, which build the record anew when the old ones have left", async () => {
      const { clock, freeHost, old, world } = await rollBackByCrash();
      await world.join(TODAY, freeHost);
      await world.join(TODAY);
      for (const { system } of old) {
        await clock.advance(5_000);
        await expectOneCluster(world);
        await clock.settle(system.shutdown());
      }
      await clock.advance(SETTLED_MS);
      await expectOneCluster(world);
    });

    it("keep the old majority if a new node is cut off after it has joined", async () => {
      const { clock, freeHost, old, world } = await rollBackByCrash();
      await world.join(TODAY, freeHost);
      await clock.advance(5_000);
      await expectLargerSideToStay(world, old);
    });

    it("form no second cluster if a new node starts at a recorded address behind a partition", async () => {
      const { clock, freeHost, old, world } = await rollBackByCrash();
      const heal = world.simulated.network.partition([freeHost], hostsOf(old));
      await world.start(TODAY, freeHost);
      await clock.advance(SETTLED_MS);
      await expectOneCluster(world, old);
      heal();
      await clock.advance(60_000);
      await expectOneCluster(world);
    });

    it.for([0, 60_000])("form no second cluster if the only recorded node restarts, cut off for %i ms", async (ms) => {
      const { clock, world } = await form(seed, "new");
      const [only] = world.running as [WorldNode];
      world.kill(only);
      const old = [await world.join(release), await world.join(release)];
      const heal = world.simulated.network.partition([only.host], hostsOf(old));
      await world.start(TODAY, only.host);
      await clock.advance(ms);
      heal();
      await clock.advance(60_000);
      expect(world.running).toHaveLength(3);
      await expectOneCluster(world);
      await expectLargerSideToStay(world, old);
    });

    it.for(["leave", "crash"])(
      "form no second cluster if the only recorded node is cut off while holders of the lease %s",
      async (how) => {
        const { clock, world } = await form(seed, "new");
        const [only] = world.running as [WorldNode];
        world.kill(only);
        const old: WorldNode[] = [];
        while (old.length < 5) old.push(await world.join(release));
        world.simulated.network.partition([only.host], hostsOf(old));
        await world.start(TODAY, only.host);
        await clock.advance(20_000);
        // Each time, the next leader and the new node compete for the lease of the formation.
        while (old.length > 1) {
          const holder = old.shift() as WorldNode;
          if (how === "crash") world.kill(holder);
          else await clock.settle(holder.system.shutdown());
          await clock.advance(SETTLED_MS);
          await expectOneCluster(world, old);
        }
      },
    );
  });
});
