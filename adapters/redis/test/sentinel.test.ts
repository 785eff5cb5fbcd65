import { expect, it, vi } from "vitest";
import { VirtualClock } from "../../../packages/testkit/src/virtual-clock.js";
import { redisDiscovery } from "../src/index.js";

const clientWith = (options: object) => ({
  on() {},
  duplicate() {},
  publish() {},
  subscribe() {},
  options: { name: "main", sentinels: [], ...options },
});

// See `initFailoverDetector` and `connectToSentinel` in the `SentinelConnector` of ioredis.
it.each([
  [{}, "client must be created with failoverDetector: true and sentinelCommandTimeout: 1000."],
  [{ failoverDetector: true }, "client must be created with sentinelCommandTimeout: 1000."],
])("a client of ioredis with %j is refused, because it can miss a failover", (options, refusal) => {
  expect(() => redisDiscovery({ service: "orders", client: clientWith(options) })).toThrow(refusal);
});

it.each([{ failoverDetector: true, sentinelCommandTimeout: 500 }, { sentinels: null }])(
  "a client of ioredis with %j is accepted",
  (options) => {
    expect(() => redisDiscovery({ service: "orders", client: clientWith(options) })).not.toThrow();
  },
);

it.each(["an outage", "a new primary"])(
  "after %s, an instance without a record or tombstone stays for ttlMs",
  async (event) => {
    const clock = new VirtualClock();
    const keys = new Map(["a", "b"].map((host) => [`{rollcall:orders}:${host}:1`, JSON.stringify({ host, port: 1 })]));
    const client = {
      ...clientWith({ failoverDetector: true, sentinelCommandTimeout: 500 }),
      stream: {},
      smembers: vi.fn(async () => ["a:1", "b:1"]),
      mget: async (wanted: string[]) => wanted.map((key) => keys.get(key) ?? null),
    };
    await using discovery = redisDiscovery({ service: "orders", client, clock });
    await discovery.lookup();
    if (event === "an outage") {
      client.smembers.mockRejectedValueOnce(new Error("no valid master node"));
      await expect(discovery.lookup()).rejects.toThrow(/no primary.*quorum/);
      await clock.advance(60_000);
    } else client.stream = {};
    keys.clear();
    keys.set("{rollcall:orders}#withdrawn:b:1", "1");
    expect(await discovery.lookup()).toMatchObject([{ host: "a" }]);
    await clock.advance(15_000);
    expect(await discovery.lookup()).toEqual([]);
  },
);
