import { readFileSync } from "node:fs";
import type { ClusterSystem } from "@rollcall/cluster";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { eachSecond } from "./support/job-world.js";
import { StoredJobWorld } from "./support/stored-job-world.js";

const YEARLY = "0 0 1 1 *";
const RECORD = JSON.parse(readFileSync(new URL("fixtures/job-record-1.json", import.meta.url), "utf8"));

/** Starts three nodes. The store fails when the first node tries to lock the job, and then recovers. */
async function failFirstLock(world: StoredJobWorld): Promise<ClusterSystem> {
  const nodes = [await world.start(), await world.start(), await world.start()] as const;
  await world.put(JSON.stringify({ ...RECORD, runs: [], again: [] }));
  world.store.fail();
  for (const node of nodes) world.host(node);
  await world.clock.until(() => world.said.length > 0, 30_000, "the warning");
  world.store.recover();
  return nodes[0];
}

function runNow(world: StoredJobWorld, node: ClusterSystem): Promise<boolean | undefined> {
  return world.clock.settle(Promise.resolve(world.schedules.get(node)?.runNow()));
}

describe("runNow() of a stored job", () => {
  it("reads the record first, also if the first lock has failed", async () => {
    await using world = new StoredJobWorld(YEARLY);
    world.work = () => Promise.reject(new Error("no ink"));
    expect(await runNow(world, await failFirstLock(world))).toBe(true);
    await world.clock.advance(5_000);
    const { result } = JSON.parse(world.state as string);
    expect(result).toMatchObject({ number: 8, failures: 3, error: expect.stringContaining("no ink") });
  });

  it("begins no run on a node that has lost the job while it read the record", async () => {
    await using world = new StoredJobWorld(YEARLY);
    let hasPaused = false;
    world.wrap = (store) => ({
      name: "slow",
      commit: store.commit,
      due: store.due,
      keys: store.keys,
      async claim(ids, request) {
        const records = await store.claim(ids, request);
        if (hasPaused || ids.every(({ key }) => key !== "job")) return records;
        hasPaused = true;
        world.clock.schedule(19, () => world.pause(owner, 30_000));
        await sleep(world.clockOf(owner), 20);
        return records;
      },
    });
    const owner = await failFirstLock(world);
    await Promise.allSettled([runNow(world, owner)]);
    await world.clock.advance(45_000);
    expect(hasPaused).toBe(true);
    expect(world.times).toEqual([]);
  });

  it("does not replace the times that are late", async () => {
    await using world = new StoredJobWorld("*/10 * * * * *", { overlap: true });
    const nodes = await world.startHosts(2);
    await world.advanceTo("08:00:15");
    await world.stopOn(nodes);
    await world.advanceTo("08:00:55");
    const [node] = nodes as [ClusterSystem];
    world.host(node);
    expect(await runNow(world, node)).toBe(true);
    await world.advanceTo("08:00:59");
    expect(world.times.toSorted()).toEqual([...eachSecond("08:00:10", "08:00:50", 10), "08:00:55"]);
  });
});
