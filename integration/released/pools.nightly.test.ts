import type * as Actors from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { LAST_RELEASE } from "./releases.ts";
import { load, MixedWorld } from "./support/mixed-world.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

/** Starts a node with one actor of a pool, which adds each job to `begun`. */
async function startWorker(world: MixedWorld, packages: Packages, host: string, begun: number[]) {
  const { DistributedActor, receptionKey } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
  const system = await world.start(packages, host);
  class Worker extends DistributedActor.with("work") {
    async work(job: number, ms: number): Promise<string> {
      begun.push(job);
      await new Promise<void>((resolve) => this.context.clock.schedule(ms, resolve));
      return host;
    }
  }
  const key = receptionKey<Worker>("workers");
  system.receptionist.register(key, system.spawn(Worker));
  return { system, pool: system.pool(key), listed: () => system.receptionist.lookup(key).length };
}

const release = await findRelease(LAST_RELEASE);

describe(`nodes of release ${LAST_RELEASE} and of today`, () => {
  it("share a pool, and run each call once while calls wait in mailboxes and nodes leave", async () => {
    await using world = new MixedWorld(1);
    const { clock } = world.simulated;
    const begun: number[] = [];
    const versions = [release, TODAY, release, TODAY];
    const nodes: Awaited<ReturnType<typeof startWorker>>[] = [];
    for (const each of versions) nodes.push(await startWorker(world, each, `10.0.0.${nodes.length + 1}`, begun));
    await clock.until(() => nodes.every(({ listed }) => listed() === 4), 60_000, "that all workers are listed");
    await clock.advance(5_000);
    world.logged.clear();
    const calls: Promise<string>[] = [];
    const leaving: Promise<unknown>[] = [];
    for (let round = 0; round < 100; round++) {
      if (round === 70) leaving.push(...nodes.slice(2).map(({ system }) => system.shutdown()));
      for (const { pool } of nodes.slice(0, 2)) calls.push(pool.work(calls.length, calls.length % 11 ? 10 : 600));
      await clock.advance(70);
    }
    const hosts = await clock.settle(Promise.all(calls));
    await clock.settle(Promise.all(leaving));
    expect([0, 1].map((caller) => new Set(hosts.filter((_, job) => job % 2 === caller)).size)).toEqual([4, 4]);
    expect(begun.sort((a, b) => a - b)).toEqual([...calls.keys()]);
    expect([...world.logged]).toEqual([]);
  });
});
