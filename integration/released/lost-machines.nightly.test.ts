import type * as Actors from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { Instances } from "../system/leases/support/instances.ts";
import { FIFTH_RELEASE, releasesSince } from "./releases.ts";
import { expectOneCluster, formCluster, hostsOf, SEEDS } from "./support/backend-scenarios.ts";
import type { WorldNode } from "./support/backend-world.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease } from "./support/released-packages.ts";

for (const commit of releasesSince(FIFTH_RELEASE)) {
  const release = await findRelease(commit);

  describe.for(SEEDS)(`among nodes of release ${commit}, seed %i`, (seed) => {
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
  });
}
