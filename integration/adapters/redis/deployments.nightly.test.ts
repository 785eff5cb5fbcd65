import { setTimeout as pause } from "node:timers/promises";
import { type RedisDiscoveryOptions, redisDiscovery } from "@rollcall/redis";
import { describe, expect, it } from "vitest";
import { deployments, instance } from "../../harness/registries/deployments.ts";
import type { Redis } from "../../harness/servers/redis.ts";
import { CLUSTER, SENTINEL, SINGLE } from "./clients.ts";
import { ask, startCluster, startSentinel, startServer } from "./deployments.ts";
import { redis, valkey } from "./versions.ts";

const LIMIT_MS = 300_000;
const [ONE, TWO, THREE] = [instance(1), instance(2), instance(3)];

const { opened, following, meet } = deployments((options: Partial<RedisDiscoveryOptions>) =>
  redisDiscovery({ service: "orders", ttlMs: 5000, timeoutMs: 10_000, ...options }),
);

describe.skipIf(!redis.program)("a client of the application", { timeout: LIMIT_MS }, () => {
  it.for(Object.entries(SINGLE))("can be one of %s, and stays open", async ([, create], { onTestFinished }) => {
    const server = await startServer(redis.program as Redis, onTestFinished);
    const client = await create([server.port], onTestFinished);
    const discovery = opened({ client }, onTestFinished);
    await meet({ client }, { url: server.url }, onTestFinished);
    await discovery[Symbol.asyncDispose]();
    // The client of `redis` rejects when it is closed.
    expect(await client.publish(...(["theirs", "still open"] as unknown as never[]))).toBe(0);
  });

  it.for(Object.entries(SINGLE))("has no connection left after short subscriptions: %s", async ([, create], test) => {
    const server = await startServer(redis.program as Redis, test.onTestFinished);
    const client = await create([server.port], test.onTestFinished);
    const discovery = opened({ client }, test.onTestFinished);
    const connections = async () =>
      String(await ask(server, "CLIENT", "LIST"))
        .trim()
        .split("\n").length;
    await discovery.lookup();
    const before = await connections();
    for (const delayMs of [0, 0, 1, 2, 5, 10]) {
      const abort = new AbortController();
      const first = discovery.subscribe({ signal: abort.signal })[Symbol.asyncIterator]().next();
      await pause(delayMs);
      abort.abort();
      await first;
    }
    await expect.poll(connections).toBe(before);
  });
});

for (const { name, program } of [redis, valkey]) {
  describe.skipIf(!program)(`a Cluster of three servers, ${name}`, { timeout: LIMIT_MS }, () => {
    it("can be named by any of its servers", async ({ onTestFinished }) => {
      const servers = await startCluster(program as Redis, onTestFinished);
      const [here, there] = servers.map(({ url }) => ({ url }));
      await meet(here as object, there as object, onTestFinished);
      const all = servers.map(({ url }) => opened({ url }, onTestFinished).lookup());
      expect(await Promise.all(all)).toEqual([[], [], []]);
    });

    it.for(Object.entries(CLUSTER))("can be used with %s", async ([, create], { onTestFinished }) => {
      const servers = await startCluster(program as Redis, onTestFinished);
      const client = await create(
        servers.map(({ port }) => port),
        onTestFinished,
      );
      await meet({ client }, { url: servers[1]?.url as string }, onTestFinished);
    });
  });

  describe.skipIf(!program)(`a primary that Sentinel replaces, ${name}`, { timeout: LIMIT_MS }, () => {
    it.for(Object.entries(SENTINEL))("keeps its instances with %s", async ([, create], { onTestFinished }) => {
      const { primary, sentinels } = await startSentinel(program as Redis, onTestFinished);
      const ports = sentinels.map(({ port }) => port);
      const client = await create(ports, onTestFinished);
      const other = await create(ports, onTestFinished);
      const seen = following({ client: other }, onTestFinished);
      const discovery = opened({ client }, onTestFinished);
      await discovery.announce(ONE);
      await discovery.announce(TWO);
      await expect.poll(seen).toBe("n1,n2");

      await primary.process.kill();

      // An announcement succeeds only on the new primary.
      const announce = () => discovery.announce(THREE).then(() => "announced", String);
      await expect.poll(announce, { timeout: 60_000 }).toBe("announced");
      await expect.poll(seen).toBe("n1,n2,n3");
    });
  });
}
