import type * as Actors from "@rollcall/cluster/actors";
import type * as Entities from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { LAST_RELEASE } from "./releases.ts";
import { load, MixedWorld } from "./support/mixed-world.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const KEYS = Array.from({ length: 60 }, (_, index) => `key-${index}`);
const release = await findRelease(LAST_RELEASE);

describe(`a node of release ${LAST_RELEASE} in a rolling update with versions`, () => {
  it.each(["host", "proxy"] as const)("agrees on all owners if it uses entities through %s", async (use) => {
    await using world = new MixedWorld(1);
    const { clock } = world.simulated;
    const start = async (packages: Packages, host: string, version: string) => {
      const { DistributedActor } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
      const { entities } = load<typeof Entities>(packages, "@rollcall/entities");
      class Room extends DistributedActor.with("where") {
        where(): string {
          return host;
        }
      }
      const system = await world.start(packages, host, version);
      const isProxy = packages === release && use === "proxy";
      const rooms = isProxy ? entities(system).proxy("room", Room) : entities(system).host("room", Room);
      await clock.advance(10_000);
      return { system, owners: () => clock.settle(Promise.all(KEYS.map((key) => rooms.get(key).where()))) };
    };
    const first = await start(TODAY, "10.0.0.1", "1");
    await start(TODAY, "10.0.0.2", "1");
    const heir = await start(TODAY, "10.0.0.3", "2");
    await clock.settle(first.system.shutdown());
    await start(TODAY, "10.0.0.4", "2");
    expect(await heir.owners()).not.toContain("10.0.0.4");

    const released = await start(release, "10.0.0.5", "1");
    expect(await released.owners()).toEqual(await heir.owners());
    expect(await released.owners()).not.toContain("10.0.0.4");
    const chosen = [heir, released].map(({ system }) => system.cluster.explain().actors?.singletons[0]?.host?.chosen);
    expect(chosen).toEqual([expect.any(String), chosen[0]]);
  });
});
