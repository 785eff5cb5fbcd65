import type * as Actors from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { Instances } from "../system/leases/support/instances.ts";
import { LAST_RELEASE } from "./releases.ts";
import { expectOneCluster, formCluster, hostsOf, isUp, partition, roll, SEEDS } from "./support/backend-scenarios.ts";
import { BackendWorld, type WorldNode } from "./support/backend-world.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

const SECRET = "c2VjcmV0IG9mIGEgdGVzdCBhbmQgbm9ib2R5IGVsc2U=";
const OTHER_SECRET = "YW5vdGhlciBzZWNyZXQgb2YgdGhlIHNhbWUgdGVzdCE=";

const release = await findRelease(LAST_RELEASE);

describe.for(SEEDS)(`nodes of release ${LAST_RELEASE} and of today with a backend, seed %i`, (seed) => {
  it.for([
    ["old", "beside"],
    ["old old old", "in place of"],
  ] as const)(
    "roll forward and back without a failed call, from [%s] with each node %s the oldest",
    async ([layout, place]) => {
      const { world } = await formCluster(release, seed, layout);
      await roll(world, [{ packages: TODAY }, { packages: release }], place);
    },
  );

  it.for([
    ["in the upgrade", TODAY],
    ["before the upgrade", release],
  ] as const)("add the backend to a running cluster %s, without a failed call", async ([, packages]) => {
    const world = new BackendWorld(seed);
    while (world.running.length < 3) await world.start(release, { settings: "discovery, lease and downing" });
    await world.simulated.clock.advance(20_000);
    await roll(world, [{ packages, settings: "backend and downing" }, { packages: TODAY }], "beside");
  });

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

  it("a node of today starts the stored singleton of a lost node while a member is cut off", async () => {
    const { clock, world } = await formCluster(release, seed, "old new old old old");
    const [lost, heir, silent, ...others] = world.running as [WorldNode, WorldNode, WorldNode];
    const instances = new Instances();
    const host = ({ host, packages, system }: WorldNode) => {
      const { DistributedActor } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
      class Counter extends DistributedActor.with("add") {
        onActivate(): void {
          instances.started("counter", host, clock.now());
        }
        override onStop(): void {
          instances.stopped("counter", host, clock.now());
        }
        add(): number {
          const count = (this.context.storage.get<number>("count") ?? 0) + 1;
          this.context.storage.set("count", count);
          return count;
        }
      }
      return system.singleton.host("counter", { actor: Counter, store: true });
    };
    const counter = host(lost);
    expect(await clock.settle(counter.add())).toBe(1);
    const onHeir = host(heir);
    await clock.advance(2_000);
    const onSilent = host(silent);
    await clock.advance(2_000);

    const { network } = world.simulated;
    network.partition([lost.host], hostsOf([heir, silent, ...others]));
    world.kill(lost);
    instances.ended(lost.host, clock.now());
    await clock.advance(6_000);
    const heal = network.partition([silent.host], hostsOf([heir, ...others]));
    await clock.until(() => instances.active.length > 0, 60_000, "that the singleton starts again");
    expect(await clock.settle(onHeir.add())).toBe(2);

    // The member has not been removed, so the singleton has not waited for it.
    heal();
    await clock.advance(20_000);
    await expectOneCluster(world, [heir, silent, ...others]);
    await clock.settle(heir.system.shutdown());
    expect(await clock.settle(onSilent.add())).toBe(3);
    expect(instances.overlaps()).toEqual([]);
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
      await world.start(packages, { host: "10.0.1.1" });
      await clock.advance(60_000);
      await expectOneCluster(world, members);
    },
  );

  it.for(["old new old", "new old new"])("remove the first of [%s] within 5 s of its crash", async (layout) => {
    const { clock, world } = await formCluster(release, seed, layout);
    world.kill(world.running[0] as WorldNode);
    await clock.advance(5_000);
    await expectOneCluster(world);
  });

  describe.for([
    ["an upgrade", release, TODAY],
    ["a rollback", TODAY, release],
  ] as const)("in %s", ([, writer, reader]) => {
    async function formWriters(secret?: string) {
      const world = new BackendWorld(seed);
      const writers: WorldNode[] = [];
      while (writers.length < 2) writers.push(await world.join(writer, { secret }));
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
      for (const { host } of writers) await world.start(reader, { host });
      await clock.advance(5_000);
      await expectOneCluster(world);
    });

    it("end when the cluster that has refused them has left", async () => {
      const { clock, stopWriters, world } = await formWriters(SECRET);
      const stranger = await world.start(reader, { secret: OTHER_SECRET });
      await clock.advance(20_000);
      expect(isUp(stranger)).toBe(false);
      await stopWriters();
      await clock.advance(12_000);
      expect(stranger.system.cluster.situation.code).toBe("STOPPED");
    });

    it("form a cluster without the secret that the previous cluster had", async () => {
      const { clock, stopWriters, world } = await formWriters(SECRET);
      await stopWriters();
      const node = await world.start(reader);
      await clock.advance(10_000);
      await expectOneCluster(world, [node]);
    });
  });
});
