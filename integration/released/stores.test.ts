import { join } from "node:path";
import type * as Cluster from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Sqlite from "@rollcall/sqlite";
import { describe, expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../harness/cleanup.ts";
import { numbersTo } from "../harness/registries/numbers.ts";
import { releasesSince, THIRD_RELEASE } from "./releases.ts";
import { CounterWorld } from "./support/counter-world.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const KEYS = numbersTo(20).map((number) => `key-${number}`);

/** Starts a node with the actors of one release and the SQLite store of another, and counts up once. */
async function countUp(actors: Packages, adapter: Packages, path: string): Promise<number> {
  const { ClusterSystem } = load<typeof Cluster>(actors, "@rollcall/cluster");
  const { DistributedActor } = load<typeof Actors>(actors, "@rollcall/cluster/actors");
  class Counter extends DistributedActor.with("add") {
    add(): number {
      const count = (this.context.storage.get<number>("count") ?? 0) + 1;
      this.context.storage.set("count", count);
      return count;
    }
  }
  await using store = load<typeof Sqlite>(adapter, "@rollcall/sqlite").sqliteStore({ path, timeoutMs: 60_000 });
  await using system = await ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
    settings.actors.callTimeoutMs = 60_000;
  });
  return await system.singleton.host("counter", { actor: Counter, store }).add();
}

for (const commit of releasesSince(THIRD_RELEASE)) {
  const release = await findRelease(commit);

  describe(`nodes of release ${commit} and of today on one store`, () => {
    it("fire an alarm once after a rollback, whose attempts have failed today", async () => {
      await using world = new CounterWorld(1, "timeoutDowning");
      const { clock } = world.simulated;
      const [today, other] = [await world.add(TODAY, "10.0.0.1"), await world.add(TODAY, "10.0.0.2")];
      await clock.advance(10_000);
      world.alarms.fail = true;
      await clock.settle(Promise.all(KEYS.map((key) => today.counter(key).remind(1_000))));
      await clock.advance(10_000);
      const released = await world.add(release, "10.0.0.3");
      await clock.advance(10_000);
      for (const { system } of [today, other]) await clock.settle(system.shutdown());
      world.alarms.fail = false;
      await clock.advance(120_000);
      const counts = await clock.settle(Promise.all(KEYS.map((key) => released.counter(key).add(0))));
      expect(counts).toEqual(KEYS.map(() => 1_000_000));
    });

    it("take turns on a SQLite file, and today's nodes work with the adapter of that release", async () => {
      const folder = temporaryFolder("released", onTestFinished);
      const path = join(folder, "orders.db");
      const counts = [
        await countUp(release, release, path),
        await countUp(TODAY, release, path),
        await countUp(TODAY, TODAY, path),
        await countUp(release, release, path),
      ];
      expect(counts).toEqual([1, 2, 3, 4]);
    });
  });
}
