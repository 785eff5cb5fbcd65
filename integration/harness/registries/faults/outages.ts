import { setTimeout as pause } from "node:timers/promises";
import { expect, it } from "vitest";
import { idOf, numbersTo } from "../numbers.ts";
import type { Registry } from "../registry.ts";
import { RegistryFixture } from "../registry-fixture.ts";

/** How long the server is down, in milliseconds. */
const AWAY_MS = 3_000;
/** A long pause, as caused by a migration, a debugger or a slow disk. */
const PAUSE_MS = 30_000;

/** Limits connections and requests to a few per second while the server is down. */
export function expectNoBusyLoop({
  seconds,
  accepted,
  requests,
}: Awaited<ReturnType<RegistryFixture["during"]>>): void {
  expect(accepted).toBeLessThanOrEqual(10 + 3 * seconds);
  expect(requests).toBeLessThanOrEqual(20 + 5 * seconds);
}

export function outages(registry: Registry): void {
  it("reports a server that pauses for 30 s, keeps the listing, and recovers", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    await fixture.put([1, 2, 3]);
    const subscriber = fixture.follow();
    await fixture.announce(4);
    await subscriber.lists([1, 2, 3, 4]);

    const pausedAt = performance.now();
    fixture.server.pause();
    await subscriber.noticesTrouble();
    const rest = PAUSE_MS - (performance.now() - pausedAt);
    expectNoBusyLoop(await fixture.during(() => pause(rest)));
    expect(subscriber.ids).toEqual([1, 2, 3, 4].map(idOf));
    fixture.server.resume();

    await fixture.put([5]);
    await subscriber.lists([1, 2, 3, 4, 5]);
    expect(subscriber.dropped([1, 2, 3])).toEqual([]);
  });

  it("keeps the listing while a killed server restarts, and recovers", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    await fixture.put([1, 2, 3]);
    const subscriber = fixture.follow();
    await fixture.announce(4);
    await subscriber.lists([1, 2, 3, 4]);

    await fixture.server.kill();
    await subscriber.noticesTrouble();
    expectNoBusyLoop(await fixture.during(() => pause(AWAY_MS)));
    expect(subscriber.dropped([1, 2, 3, 4])).toEqual([]);
    await fixture.server.start();

    await fixture.put(registry.remembers ? [5] : [1, 2, 3, 5]);
    await subscriber.lists([1, 2, 3, 4, 5]);
    if (registry.remembers) expect(subscriber.dropped([1, 2, 3])).toEqual([]);
  });

  it("waits in a subscription for a server that starts later, and reports that in an announcement", async ({
    onTestFinished,
  }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    await fixture.put([1]);
    fixture.proxy.refuse();
    const subscriber = fixture.follow();
    const { code, retryable } = await subscriber.noticesTrouble();
    expect([code, retryable]).toEqual(["UNAVAILABLE", true]);
    if (registry.without?.announce === undefined) {
      await expect(fixture.announce(2)).rejects.toMatchObject({ code: "UNAVAILABLE" });
    }
    await fixture.proxy.listenAgain();
    await subscriber.lists([1]);
  });

  it("never returns a partial listing if a response is cut at any position", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const allNumbers = numbersTo(200);
    await fixture.put(allNumbers);
    for (const bytes of [0, 1, 10, 100, 1_000, 4_000]) {
      fixture.proxy.cutAfter(bytes);
      const subscriber = fixture.follow();
      await subscriber.noticesTrouble();
      fixture.proxy.pass();
      await subscriber.lists(allNumbers);
      expect(subscriber.listings).toHaveLength(1);
      await subscriber[Symbol.asyncDispose]();
    }
  });

  it("works with high latency", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const LATENCY_MS = 150;
    fixture.proxy.delay(LATENCY_MS);
    await fixture.put([1]);
    expect(await fixture.lookup()).toMatchObject([{ id: idOf(1) }]);
    const subscriber = fixture.follow();
    await subscriber.lists([1]);
    await using announcement = await fixture.announce(2);
    await fixture.put([3]);
    await subscriber.lists([1, 2, 3]);
    await announcement[Symbol.asyncDispose]();
    await subscriber.lists([1, 3]);
    expect(subscriber.problems).toEqual([]);
  });
}
