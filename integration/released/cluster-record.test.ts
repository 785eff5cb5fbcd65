import { describe, expect, it } from "vitest";
import { FIFTH_RELEASE, releasesSince } from "./releases.ts";
import {
  expectOneCluster,
  formCluster,
  hostsOf,
  isUp,
  partition,
  rollForwardAndBack,
  SEEDS,
} from "./support/backend-scenarios.ts";
import { BackendWorld, type WorldNode } from "./support/backend-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

const SECRET = "c2VjcmV0IG9mIGEgdGVzdCBhbmQgbm9ib2R5IGVsc2U=";
const OTHER_SECRET = "YW5vdGhlciBzZWNyZXQgb2YgdGhlIHNhbWUgdGVzdCE=";

/** Nodes warn when they replace a record that they cannot read. */
function expectReadableRecords({ logged }: BackendWorld): void {
  expect([...logged].filter((message) => /(cluster|access) record/.test(message))).toEqual([]);
}

for (const commit of releasesSince(FIFTH_RELEASE)) {
  const release = await findRelease(commit);

  describe.for(SEEDS)(`nodes of release ${commit} and of today with one cluster record, seed %i`, (seed) => {
    it.for([
      ["old", "beside"],
      ["old old old", "in place of"],
    ] as const)(
      "roll forward and back without a failed call, from [%s] with each node %s the oldest",
      async ([layout, place]) => {
        const { world } = await formCluster(release, seed, layout);
        await rollForwardAndBack(world, release, place);
        expectReadableRecords(world);
      },
    );

    it.for([
      ["old | new new", "second"],
      ["new | old old", "second"],
      ["old | new", "first"],
      ["new | old", "first"],
      ["old new | new old", "first"],
      ["new old | old new new", "second"],
    ] as const)("keep one instance in the partition [%s], on the %s side", async ([layout, winner]) => {
      const { side, world } = await formCluster(release, seed, layout);
      const staying = world.running.filter((node) => side.includes(node) === (winner === "first"));
      expect(hostsOf(await partition(world, side))).toEqual(hostsOf(staying));
      expectReadableRecords(world);
    });

    it.for(["old new old", "new old new"])("remove the first of [%s] within 5 s of its crash", async (layout) => {
      const { clock, world } = await formCluster(release, seed, layout);
      world.kill(world.running[0] as WorldNode);
      await clock.advance(5_000);
      await expectOneCluster(world);
      expectReadableRecords(world);
    });

    describe.for([
      ["an upgrade", release, TODAY],
      ["a rollback", TODAY, release],
    ] as const)("in %s", ([, writer, reader]) => {
      async function formWriters(secret?: string) {
        const world = new BackendWorld(seed);
        const writers: WorldNode[] = [];
        while (writers.length < 2) writers.push(await world.join(writer, undefined, secret));
        const { clock } = world.simulated;
        await clock.advance(20_000);
        const stopWriters = async () => {
          for (const { system } of writers) await clock.settle(system.shutdown());
        };
        return { clock, stopWriters, world, writers };
      }

      it("take over from a crashed cluster without waiting for its lease", async () => {
        const { clock, world, writers } = await formWriters();
        for (const node of writers) world.kill(node);
        for (const { host } of writers) await world.start(reader, host);
        await clock.advance(5_000);
        await expectOneCluster(world);
        expectReadableRecords(world);
      });

      it("form no cluster if the previous one has locked them out", async () => {
        const { clock, stopWriters, world } = await formWriters(SECRET);
        const stranger = await world.start(reader, undefined, OTHER_SECRET);
        await clock.advance(20_000);
        await stopWriters();
        await clock.advance(60_000);
        expect(isUp(stranger)).toBe(false);
        await clock.settle(stranger.system.terminated, 180_000);
        expectReadableRecords(world);
      });

      it("wait two minutes if they lack the secret that the previous cluster had", async () => {
        const { clock, stopWriters, world } = await formWriters(SECRET);
        await stopWriters();
        const node = await world.start(reader);
        await clock.advance(100_000);
        expect(isUp(node)).toBe(false);
        await clock.advance(50_000);
        await expectOneCluster(world, [node]);
        expectReadableRecords(world);
      });
    });
  });
}
