import { Registry } from "@prometheus-io/client";
import { entities } from "@rollcall/entities";
import { clusterMetrics } from "@rollcall/management";
import { describe, expect, it } from "vitest";
import { nameOf, SHARDS } from "../../../../src/kinds/entities/shards/entity-name.js";
import { type AskShard, listKeys, type Page } from "../../../../src/kinds/entities/shards/key-queries.js";
import { DEFAULT_PLACEMENT } from "../../../../src/kinds/entities/shards/placement.js";
import { MisbehavingWorld, readAll } from "../../../support/misbehaving-world.js";

const keysUpTo = (count: number, prefix = "key") => Array.from({ length: count }, (_, at) => `${prefix} ${at}`);

async function threeNodesWith(keys: readonly string[], world: MisbehavingWorld) {
  const nodes = [await world.add(), await world.add(), await world.add()] as const;
  await world.outcome(Promise.all(keys.map((key) => nodes[0].tallies.get(key).add())));
  return nodes;
}

describe("keys()", () => {
  it("asks each node once for a few keys", async () => {
    await using world = new MisbehavingWorld({ placement: DEFAULT_PLACEMENT });
    const [{ system, tallies }] = await threeNodesWith(keysUpTo(10), world);
    const metrics = clusterMetrics(system, { registry: new Registry() });
    expect([...(await world.outcome(readAll(tallies.keys())))].sort()).toEqual(keysUpTo(10));
    expect(await metrics.text()).toMatch(/method="keys\(\)".*\} 3$/m);
  });

  it("lists each key once if they need many responses, and shards move between these", async () => {
    await using world = new MisbehavingWorld({ placement: DEFAULT_PLACEMENT });
    const keys = keysUpTo(1_500, "x".repeat(200));
    const [{ tallies }, { system }] = await threeNodesWith(keys, world);
    const listing = tallies.keys()[Symbol.asyncIterator]();
    const { value: first } = await world.clock.settle(listing.next());
    await world.clock.settle(entities(system).stop("tally"));
    await world.add();
    const rest = await world.outcome(readAll({ [Symbol.asyncIterator]: () => listing }));
    expect([first, ...rest].sort()).toEqual(keys.sort());
  });

  it("lists the keys of earlier calls of its node that were not awaited, also while shards move", async () => {
    await using world = new MisbehavingWorld({ placement: DEFAULT_PLACEMENT });
    const [{ tallies }, { system }] = await threeNodesWith([], world);
    const leaving = system.shutdown();
    for (let round = 0; round < 10; round++) {
      const keys = keysUpTo(30, `round ${round}`);
      const calls = keys.map((key) => tallies.get(key).add());
      expect(await world.outcome(readAll(tallies.keys()))).toEqual(expect.arrayContaining(keys));
      await world.outcome(Promise.all(calls));
    }
    await world.clock.settle(leaving);
  });

  it("asks each shard once if no response covers other shards", async () => {
    const ask: AskShard = async (shard): Promise<Page> => ({ names: [nameOf("tally", `key ${shard}`)], isLast: true });
    const listed = await Array.fromAsync(listKeys("tally", ask, (shard) => shard % 3));
    expect(listed.sort()).toEqual(keysUpTo(SHARDS).sort());
  });
});
