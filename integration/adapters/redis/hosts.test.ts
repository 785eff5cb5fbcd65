import { createClient, createCluster } from "@redis/client";
import { redisDiscovery } from "@rollcall/redis";
import { Cluster, Redis } from "ioredis";
import { expect, it } from "vitest";

const SENTINEL = { name: "a", failoverDetector: true, sentinelCommandTimeout: 1_000 };

// None of these clients connects.
it.each([
  ["ioredis", () => new Redis("redis://cache.internal:6379", { lazyConnect: true })],
  ["an ioredis Cluster", () => new Cluster([{ host: "cache.internal", port: 6379 }], { lazyConnect: true })],
  [
    "ioredis with Sentinel",
    () => new Redis({ sentinels: [{ host: "cache.internal" }], ...SENTINEL, lazyConnect: true }),
  ],
  ["node-redis", () => createClient({ url: "redis://cache.internal:6379" })],
  ["a node-redis Cluster", () => createCluster({ rootNodes: [{ socket: { host: "cache.internal" } }] })],
])("the host of a client of %s is found for an automatic address", async (_, create) => {
  await using discovery = redisDiscovery({ service: "orders", client: create() });
  const hints = await discovery.addressHints?.({ port: 7337, signal: new AbortController().signal });
  expect(hints).toEqual({ registryHosts: [expect.stringContaining("cache.internal")] });
});
