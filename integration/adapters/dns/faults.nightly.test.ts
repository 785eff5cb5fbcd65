import { setTimeout as pause } from "node:timers/promises";
import { map } from "@rollcall/core";
import { type DnsDiscoveryOptions, dnsDiscovery } from "@rollcall/dns";
import { describe, expect, it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { ClientProcess } from "../../harness/registries/client-process.ts";
import type { Numbers } from "../../harness/registries/numbers.ts";
import { idOf, numbersTo } from "../../harness/registries/numbers.ts";
import { RecordingSubscriber } from "../../harness/registries/recording-subscriber.ts";
import { BUSY_MACHINE_MS, IN_TIME_MS } from "../../harness/timeouts.ts";
import { DatagramProxy } from "./datagram-proxy.ts";
import { bind } from "./name-servers.ts";
import { Place } from "./place.ts";
import { silence, type ZoneServer } from "./zone-server.ts";

/** The shared fault tests, as far as they apply to a registry without announcements. */

const LIMIT_MS = 300_000;
const PAUSE_MS = 30_000;
const AWAY_MS = 3_000;
const END_LIMIT_MS = 6_000 + BUSY_MACHINE_MS;
const LOOKUP_MS = 3_000;
const POLL_MS = 300;
/** For lookups that have to succeed on a busy machine. */
const LONG_TIMEOUT = { timeoutMs: IN_TIME_MS } as const;
const PROMISED = { noticeMs: LOOKUP_MS + POLL_MS + 2_000, recoveryMs: LOOKUP_MS + POLL_MS + 3_000 };
/** How much a heap may grow without a leak, in bytes. */
const FLAT_BYTES = 8 * 2 ** 20;
/** Not a multiple of the number of instances, so that some are listed at the end. */
const CHANGES = 205;
const EVERY_MS = 100;

const instance = (number: number) => ({
  host: `10.77.${Math.floor(number / 250)}.${(number % 250) + 1}`,
  port: 7000 + number,
});

async function begin(onEnd: Cleanup) {
  const server = await (bind.start as () => Promise<ZoneServer>)();
  onEnd(() => server[Symbol.asyncDispose]());
  const proxy = await DatagramProxy.start(server.port, onEnd);
  const place = new Place(server);
  const options: DnsDiscoveryOptions = {
    ...{ name: place.name, url: [proxy.address], type: "A" },
    ...{ minPollMs: POLL_MS / 2, maxPollMs: POLL_MS, timeoutMs: LOOKUP_MS },
  };
  return {
    ...{ server, proxy, place, options },
    put: (numbers: Numbers) => place.add(numbers.map(instance)),
    remove: (numbers: Numbers) => place.remove(numbers.map(instance)),
    follow(more: Partial<DnsDiscoveryOptions> = {}) {
      // Name the instances like those of the other registries.
      const discovery = map(dnsDiscovery({ ...options, ...more }), (listed) => ({
        ...listed,
        id: `node-${listed.port - 7000}`,
      }));
      const subscriber = new RecordingSubscriber(discovery, PROMISED);
      onEnd(() => subscriber[Symbol.asyncDispose]());
      return subscriber;
    },
    visit() {
      return new ClientProcess({ module: "@rollcall/dns", factory: "dnsDiscovery", options }, { onEnd });
    },
  };
}

const hostsOf = (numbers: Numbers) => numbers.map((number) => instance(number).host);

describe.skipIf(bind.start === undefined)("dns, when something fails", { concurrent: true, timeout: LIMIT_MS }, () => {
  it("reports a server that pauses for 30 s, keeps the listing, and recovers", async ({ onTestFinished }) => {
    const { server, proxy, put, follow } = await begin(onTestFinished);
    await put([1, 2, 3]);
    const subscriber = follow();
    await subscriber.lists([1, 2, 3]);

    const pausedAt = performance.now();
    server.process.pause();
    expect((await subscriber.noticesTrouble()).code).toBe("TIMED_OUT");
    const before = proxy.requests;
    const rest = PAUSE_MS - (performance.now() - pausedAt);
    await pause(rest);
    expect(proxy.requests - before).toBeLessThan(20 + (5 * rest) / 1000);
    expect(subscriber.ids).toEqual([1, 2, 3].map(idOf));
    server.process.resume();

    await put([4]);
    await subscriber.lists([1, 2, 3, 4]);
    expect(subscriber.dropped([1, 2, 3])).toEqual([]);
  });

  it("keeps the listing while a killed server restarts, and recovers", async ({ onTestFinished }) => {
    const { server, put, follow } = await begin(onTestFinished);
    await put([1, 2, 3]);
    const subscriber = follow();
    await subscriber.lists([1, 2, 3]);
    await server.process.kill();
    await subscriber.noticesTrouble();
    await pause(AWAY_MS);
    await server.process.start();
    await put([4]);
    await subscriber.lists([1, 2, 3, 4]);
    expect(subscriber.dropped([1, 2, 3])).toEqual([]);
  });

  it("waits in a subscription for a server that starts later", async ({ onTestFinished }) => {
    const { server, put, follow } = await begin(onTestFinished);
    await put([1]);
    await server.process.kill();
    const subscriber = follow({ url: [server.address] });
    const { code, retryable } = await subscriber.noticesTrouble();
    expect([code, retryable]).toEqual(["UNAVAILABLE", true]);
    await server.process.start();
    await subscriber.lists([1]);
  });

  it("uses the second server if the first one is down", async ({ onTestFinished }) => {
    const { server, proxy, put, follow } = await begin(onTestFinished);
    const silent = await begin(onTestFinished);
    await silence(silent.server);
    await put([1]);
    const servers = [silent.server.address, proxy.address];
    const subscriber = follow({ url: servers, retransmitMs: 100, ...LONG_TIMEOUT });
    await subscriber.lists([1]);
    await put([2]);
    await subscriber.lists([1, 2]);
    await silent.server.process.kill();
    await put([3]);
    await subscriber.lists([1, 2, 3]);
    expect(subscriber.problems.map(String)).toEqual([]);
    expect(server.process.lines.length).toBeGreaterThan(0);
  });

  it("works with high latency and 50 % packet loss", async ({ onTestFinished }) => {
    const { proxy, put, remove, follow } = await begin(onTestFinished);
    proxy.delay(100);
    proxy.loseEveryOther();
    await put([1, 2]);
    const subscriber = follow(LONG_TIMEOUT);
    await subscriber.lists([1, 2]);
    await remove([1]);
    await put([3]);
    await subscriber.lists([2, 3]);
    expect(subscriber.problems.map(String)).toEqual([]);
  });

  it("never returns a partial listing if a response is cut at any position", async ({ onTestFinished }) => {
    const { proxy, put, follow } = await begin(onTestFinished);
    const allNumbers = numbersTo(12);
    await put(allNumbers);
    for (const bytes of [60, 100, 200, 300, 400, 500]) {
      proxy.cutTo(bytes);
      const subscriber = follow();
      await subscriber.lists(allNumbers);
      expect(subscriber.listings).toHaveLength(1);
      await subscriber[Symbol.asyncDispose]();
    }
    expect(proxy.accepted).toBeGreaterThanOrEqual(6);
  });

  it("has the right listing and a constant heap after 10 changes per second for 20 s", async ({ onTestFinished }) => {
    const { put, remove, visit } = await begin(onTestFinished);
    const client = visit();
    await client.lists([]);
    const present = new Set<number>();
    const change = async (count: number) => {
      const startedAt = performance.now();
      for (let made = 0; made < count; made++) {
        const number = 1 + ((made * 7) % 30);
        if (present.delete(number)) await remove([number]);
        else await put([number]).then(() => present.add(number));
        // Each change starts a process.
        await pause(Math.max(0, startedAt + EVERY_MS * (made + 1) - performance.now()));
      }
      await client.lists(hostsOf([...present]));
    };
    await change(CHANGES / 5);
    const before = await client.heap();
    await change(CHANGES);
    expect(present.size).toBeGreaterThan(0);
    expect((await client.heap()) - before).toBeLessThan(FLAT_BYTES);
  });

  it("lists 1,000 instances, and detects the addition and removal of one", async ({ onTestFinished }) => {
    const { put, remove, follow, options } = await begin(onTestFinished);
    const allNumbers = numbersTo(1_000);
    await put(allNumbers);
    // BIND does not send most of the addresses along, so they need further queries.
    expect(await dnsDiscovery({ ...options, ...LONG_TIMEOUT }).lookup()).toHaveLength(1_000);
    const subscriber = follow(LONG_TIMEOUT);
    await subscriber.lists(allNumbers, LONG_TIMEOUT.timeoutMs);
    await remove([500]);
    await subscriber.lists(
      allNumbers.filter((number) => number !== 500),
      LONG_TIMEOUT.timeoutMs,
    );
    await put([500, 1_001]);
    await subscriber.lists(numbersTo(1_001), LONG_TIMEOUT.timeoutMs);
    expect(subscriber.problems.map(String)).toEqual([]);
  });

  it.for([
    ["is running", async () => {}],
    ["is down", (server: ZoneServer) => server.process.kill()],
    ["does not respond", silence],
  ] as const)(
    "lets a process end after it has disposed everything, while the name server %s",
    async ([, fault], { onTestFinished }) => {
      const { server, put, visit } = await begin(onTestFinished);
      await put([1]);
      const client = visit();
      await client.lists(hostsOf([1]));
      await fault(server);
      await pause(POLL_MS * 2);
      expect((await client.kill("SIGTERM", END_LIMIT_MS)).code, `${client}`).toBe(0);
    },
  );

  it("does not depend on the time of day, which may jump in both directions", async ({ onTestFinished }) => {
    const { put, visit } = await begin(onTestFinished);
    await put([1]);
    const client = visit();
    await client.lists(hostsOf([1]));
    for (const number of [2, 3]) {
      client.jump();
      await put([number]);
      await client.lists(hostsOf(numbersTo(number)));
    }
  });
});
