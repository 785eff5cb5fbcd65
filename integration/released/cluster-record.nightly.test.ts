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
  const isFifth = commit === FIFTH_RELEASE;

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

    it.for(["old old | new", "new new | old", "new old | new", "old new | old"])(
      "keep one instance if the first side of [%s] also loses the registry",
      async (layout) => {
        const { clock, side, world } = await formCluster(release, seed, layout);
        const others = world.running.filter((node) => !side.includes(node));
        world.simulated.network.partition(hostsOf(side), hostsOf(others));
        world.simulated.leases.cutOff(hostsOf(side));
        await clock.advance(30_000);
        world.simulated.leases.recover();
        await clock.advance(10_000);
        await expectOneCluster(world, others);
      },
    );

    const ofReleased = isFifth ? "except for" : "including";
    it(`promise to read the record, ${ofReleased} a released node, and also when that node has left`, async () => {
      const { clock, world } = await formCluster(release, seed, "old new new");
      const promises = () => {
        const { members } = JSON.parse(world.simulated.leases.store.values.get("orders/$cluster")?.value ?? "");
        return (members as { promise?: object }[]).map(({ promise }) => promise !== undefined);
      };
      expect(promises()).toEqual([!isFifth, true, true]);
      await clock.settle((world.running[0] as WorldNode).system.shutdown());
      await clock.advance(5_000);
      expect(promises()).toEqual([true, true]);
    });

    it.for([
      ["old", TODAY],
      ["new", release],
      ["old new", TODAY],
    ] as const)(
      "leave the cluster [%s] alone if a filter keeps a process of the other release out",
      async ([layout, packages]) => {
        const { clock, world } = await formCluster(release, seed, layout);
        const members = world.running;
        world.simulated.network.partition(hostsOf(members), ["10.0.1.1"]);
        await world.start(packages, "10.0.1.1");
        await clock.advance(60_000);
        await expectOneCluster(world, members);
      },
    );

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

      // Nodes of the fifth release rely on their cluster to list the refused processes. Later clusters keep no such list.
      const ends = reader === TODAY || !isFifth;
      it(`${ends ? "end" : "form a cluster"} when the cluster that has refused them has left`, async () => {
        const { clock, stopWriters, world } = await formWriters(SECRET);
        const stranger = await world.start(reader, undefined, OTHER_SECRET);
        await clock.advance(20_000);
        expect(isUp(stranger)).toBe(false);
        await stopWriters();
        await clock.advance(12_000);
        expect(stranger.system.cluster.situation.code).toBe(ends ? "STOPPED" : "UP");
        expectReadableRecords(world);
      });

      it("form a cluster without the secret that the previous cluster had", async () => {
        const { clock, stopWriters, world } = await formWriters(SECRET);
        await stopWriters();
        const node = await world.start(reader);
        await clock.advance(10_000);
        await expectOneCluster(world, [node]);
        expectReadableRecords(world);
      });
    });
  });
}
