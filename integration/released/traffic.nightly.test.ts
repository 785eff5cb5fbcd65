import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Core from "@rollcall/core";
import type * as Resolver from "@rollcall/grpc";
import { describe, expect, it, onTestFinished } from "vitest";
import { ask, startEcho } from "../extensions/grpc/support/echo.ts";
import { IN_TIME_MS } from "../harness/timeouts.ts";
import { FOURTH_RELEASE, releasesSince } from "./releases.ts";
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

for (const commit of releasesSince(FOURTH_RELEASE)) {
  const release = await findRelease(commit);

  describe(`release ${commit} and today's packages`, () => {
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

    it("balance and eject with the released @rollcall/grpc on today's core", async () => {
      const folder = mkdtempSync(join(TODAY.folder, ".cache/released-grpc-"));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      for (const part of ["package.json", "dist"]) {
        cpSync(join(release.folder, "packages/grpc", part), join(folder, part), { recursive: true });
      }
      const { registerResolver } = load<typeof Resolver>({ folder }, "./dist/index.js");
      const { inMemoryDiscovery, systemClock } = load<typeof Core>(TODAY, "@rollcall/core");
      const onCall = () => Promise.reject({ code: grpc.status.UNAVAILABLE });
      const echoes = await Promise.all([startEcho("a"), startEcho("b"), startEcho("broken", { onCall })]);
      for (const { server } of echoes) onTestFinished(() => server.forceShutdown());
      const orders = inMemoryDiscovery(echoes.map(({ host, port }) => ({ host, port })));
      using _ = registerResolver(grpc, { orders }, { clock: { ...systemClock, now: () => 0 } });
      const client = new grpc.Client("rollcall:///orders", grpc.credentials.createInsecure());
      onTestFinished(() => client.close());
      const names: string[] = [];
      const calls = async () => {
        for (let call = 0; call < 30; call++) names.push(await ask(client).catch(() => "failed"));
        return [...new Set(names)].sort();
      };
      await expect.poll(calls, { timeout: IN_TIME_MS }).toEqual(["a", "b", "failed"]);
      await calls();
      expect(names.filter((name) => name === "failed")).toHaveLength(3);
    });
  });
}
