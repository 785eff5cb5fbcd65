import { expect, it } from "vitest";
import { ManyTypes, ownedShards } from "./support/many-types.js";

it("a hundred nodes with thirty types start with few messages, and lock only the shards in use", async () => {
  await using world = new ManyTypes(30);
  const hosts = await world.add(100);
  expect(hosts.reduce((sum, host) => sum + ownedShards(host), 0)).toBe(30 * 1_024);
  expect(world.bytesOfTypeAndPair).toBeLessThan(1_000);
  expect(world.messages / (100 * 99)).toBeLessThan(15);
  expect(await world.addToKeys(hosts[0], 10)).toEqual([1]);
  expect(world.locks.written).toBeLessThanOrEqual(300);
  // An orderly leave would take as long to simulate as the start.
  for (const system of [...world.running]) world.kill(system);
}, 1_200_000);
