import { systemClock } from "@rollcall/core";
import { etcdDiscovery } from "@rollcall/etcd";
import { describe, expect, it } from "vitest";
import { EtcdConnection } from "../../../adapters/etcd/src/api/etcd-connection.ts";
import { prefixEnd } from "../../../adapters/etcd/src/api/messages.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { FaultyProxy } from "../../harness/faulty-proxy.ts";
import { http2Requests } from "../../harness/request-counters.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { slowClock } from "../../harness/slow-clock.ts";
import { BUSY_MACHINE_MS, IN_TIME_MS } from "../../harness/timeouts.ts";
import { until } from "../../harness/until.ts";
import { EtcdClient } from "./etcd-client.ts";
import { etcdVersions } from "./versions.ts";

/** The default options have to detect a dead connection within this time. */
const NOTICE_MS = 15_000;
const SERVICE = "orders";
/** Long enough for a busy server. */
const LONG_TIMEOUT = { timeoutMs: IN_TIME_MS } as const;
const instance = (number: number) => ({ host: "10.77.0.1", port: 7000 + number, id: `node-${number}` });

for (const { name, program } of await etcdVersions()) {
  describe.skipIf(!program)(`a session with ${name}`, { concurrent: true }, () => {
    async function begin(onTestFinished: Cleanup) {
      const server = await EtcdServer.start(program as Program);
      onTestFinished(() => server[Symbol.asyncDispose]());
      const client = new EtcdClient(server.port);
      onTestFinished(() => client.close());
      const proxy = await FaultyProxy.start(server.port, onTestFinished, { counter: http2Requests });
      const url = `http://127.0.0.1:${proxy.port}`;
      return { server, client, proxy, url };
    }

    it("detects a dead connection within 15 s with the default options", async ({ onTestFinished }) => {
      const { client, proxy, url } = await begin(onTestFinished);
      await client.put(SERVICE, [instance(1)]);
      await using discovery = etcdDiscovery({ service: SERVICE, url });
      const listings = discovery.subscribe()[Symbol.asyncIterator]();
      await listings.next();
      // After a change has arrived, the watch is established, and only a ping can detect the loss.
      await client.put(SERVICE, [instance(2)]);
      await listings.next();
      proxy.hold();
      const diedAt = performance.now();
      await expect(listings.next()).rejects.toMatchObject({ code: "TIMED_OUT", retryable: true });
      expect(performance.now() - diedAt).toBeLessThan(NOTICE_MS + BUSY_MACHINE_MS);
    });

    it("only requests the progress of its watch and renews its lease while nothing changes", async ({
      onTestFinished,
    }) => {
      const { proxy, url } = await begin(onTestFinished);
      const PROGRESS_MS = 1_000;
      const TTL_MS = 6_000;
      const REST_MS = 10_000;
      await using discovery = etcdDiscovery({
        service: SERVICE,
        url,
        progressMs: PROGRESS_MS,
        ttlMs: TTL_MS,
        ...LONG_TIMEOUT,
      });
      const listings = discovery.subscribe()[Symbol.asyncIterator]();
      await listings.next();
      await discovery.announce(instance(1));
      await listings.next();
      const [requests, accepted] = [proxy.requests, proxy.accepted];
      const startedAt = performance.now();
      const over = await Promise.race([
        listings.next(),
        new Promise((resolve) => setTimeout(resolve, REST_MS, "rested")),
      ]);
      expect(over).toBe("rested");
      const restedMs = performance.now() - startedAt;
      const expected = restedMs / PROGRESS_MS + restedMs / (TTL_MS / 3);
      expect(proxy.requests - requests).toBeGreaterThan(expected / 2);
      expect(proxy.requests - requests).toBeLessThanOrEqual(expected + 2);
      expect(proxy.accepted).toBe(accepted);
    });

    it("reads and watches its own service, and none with the same prefix in its name", async ({ onTestFinished }) => {
      const { client, url } = await begin(onTestFinished);
      // In the order of keys, "-" is before the slash and "0" directly after it.
      const others = ["orders-eu", "orders0", "ordersx"];
      const putEverywhere = async (own: number, foreign: number) => {
        for (const [index, other] of others.entries()) await client.put(other, [instance(foreign + index)]);
        await client.put(SERVICE, [instance(own)]);
      };
      await putEverywhere(1, 10);
      await using looking = etcdDiscovery({ service: SERVICE, url, clock: slowClock, ...LONG_TIMEOUT });
      expect(await looking.lookup()).toEqual([instance(1)]);
      await using watching = etcdDiscovery({ service: SERVICE, url, ...LONG_TIMEOUT });
      const listings = watching.subscribe()[Symbol.asyncIterator]();
      expect((await listings.next()).value).toEqual([instance(1)]);
      // The last change is delivered last, so all other watched keys would be listed by then.
      await putEverywhere(2, 20);
      expect((await listings.next()).value).toEqual([instance(2), instance(1)]);
    });

    it("reads everything again if the history was compacted while it was disconnected", async ({ onTestFinished }) => {
      const { client, proxy, url } = await begin(onTestFinished);
      await client.put(SERVICE, [instance(1), instance(2)]);
      await using discovery = etcdDiscovery({ service: SERVICE, url, ...LONG_TIMEOUT });
      const ids = async () => {
        for await (const listing of discovery.subscribe()) return listing.map(({ id }) => id).sort();
        return [];
      };
      expect(await ids()).toEqual(["node-1", "node-2"]);
      proxy.refuse();
      await client.remove(SERVICE, [instance(1)]);
      await client.put(SERVICE, [instance(3)]);
      const { header } = await client.etcd3.get("nothing").exec();
      await client.etcd3.kv.compact({ revision: header.revision, physical: true });
      await proxy.listenAgain();
      expect(await ids()).toEqual(["node-2", "node-3"]);
    });

    it("fails immediately if its watch starts at a compacted revision", async ({ onTestFinished }) => {
      const { server, client } = await begin(onTestFinished);
      for (let number = 1; number <= 5; number++) await client.put(SERVICE, [instance(number)]);
      await client.etcd3.kv.compact({ revision: "5", physical: true });
      const options = { timeoutMs: IN_TIME_MS, keepAliveMs: 10_000, clock: systemClock };
      const connection = new EtcdConnection(`http://127.0.0.1:${server.port}`, undefined, options);
      onTestFinished(() => connection.close());
      const folder = `rollcall/${SERVICE}/`;
      const ended = new Promise<Error>((end) => {
        connection.watch(folder, prefixEnd(folder), 2, { answer: () => {}, end });
      });
      expect((await ended).message).toContain("before revision 5 were compacted");
    });

    it("restores its key after another client has deleted it, and reports that", async ({ onTestFinished }) => {
      const { client, url } = await begin(onTestFinished);
      await using discovery = etcdDiscovery({ service: SERVICE, url, ...LONG_TIMEOUT });
      const problems: string[] = [];
      await discovery.announce(instance(1), { report: ({ message }) => problems.push(message) });
      await client.remove(SERVICE, [instance(1)]);
      await until(async () => (await client.ids(SERVICE)).includes("node-1"), "the key exists again");
      expect(problems).toEqual([expect.stringContaining("rollcall/orders/node-1")]);
    });
  });
}
