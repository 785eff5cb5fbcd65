import { doubtLosses, isReady } from "@rollcall/core/traffic";
import { redisDiscovery } from "@rollcall/redis";
import { Redis } from "ioredis";
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { RedisServer } from "../../harness/servers/redis.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { redis } from "./versions.ts";

describe.skipIf(!redis.program)("on Redis", () => {
  let server: RedisServer;
  let client: Redis;
  beforeAll(async () => {
    assert(redis.program);
    server = await RedisServer.start(redis.program);
    client = new Redis(server.url);
  });
  afterAll(async () => {
    client.disconnect();
    await server[Symbol.asyncDispose]();
  });

  /** No renewal and no poll happens during a test. */
  function serviceOf(service: string) {
    const discovery = redisDiscovery({ service, client, ttlMs: 600_000 });
    onTestFinished(() => discovery[Symbol.asyncDispose]());
    const start = (pid: number, metadata = {}) =>
      discovery.announce({ host: "10.0.0.7", port: 80, id: `10.0.0.7:80:worker-${pid}`, metadata });
    const key = `{rollcall:${service}}`;
    const expire = (pid: number) => client.del(`${key}:10.0.0.7:80:worker-${pid}`);
    return { discovery, expire, key, start };
  }

  it("each worker has a record of its own, and a listing has their address once, without an id", async () => {
    const { discovery, key, start } = serviceOf("records");
    await start(1, { ready: "false" });
    await start(2, { version: "2" });
    expect((await client.smembers(key)).sort()).toEqual(["10.0.0.7:80:worker-1", "10.0.0.7:80:worker-2"]);
    expect(await discovery.lookup()).toEqual([{ host: "10.0.0.7", port: 80, metadata: { version: "2" } }]);
  });

  it("the metadata of a crashed worker end with its record", async () => {
    const { discovery, expire, start } = serviceOf("crash");
    await start(2, { version: "1" });
    await start(1, { version: "2" });
    await expire(1);
    expect(await discovery.lookup()).toMatchObject([{ metadata: { version: "1" } }]);
  });

  it("a balancer does not doubt the withdrawal of an address's last worker", async () => {
    const { discovery, start } = serviceOf("withdrawal");
    const workers = [await start(1), await start(2)];
    const report = vi.fn();
    let readiness: boolean[] | undefined;
    const ending = new AbortController();
    onTestFinished(() => ending.abort());
    void (async () => {
      for await (const listing of doubtLosses(discovery).subscribe({ report, signal: ending.signal })) {
        readiness = listing.map(isReady);
      }
    })();
    await expect.poll(() => readiness, { timeout: IN_TIME_MS }).toEqual([true]);
    for (const worker of workers) await worker[Symbol.asyncDispose]();
    await expect.poll(() => readiness, { timeout: IN_TIME_MS }).toEqual([]);
    expect(report).not.toHaveBeenCalled();
  });

  it("of the workers that start, pause and stop in a deploy, only the first reads all records, and removes the expired ones", async () => {
    const { key, start } = serviceOf("deploy");
    await client.sadd(key, "10.0.0.7:80:worker-9");
    await start(1);
    expect(await client.smembers(key)).toEqual(["10.0.0.7:80:worker-1"]);
    await client.config("RESETSTAT");
    const second = await start(2);
    await second.setReady?.(false);
    await second[Symbol.asyncDispose]();
    expect(await client.info("commandstats")).not.toContain("smembers");
    expect(await client.pttl(`${key}#cleaned`)).toBeGreaterThan(0);
  });
});
