import { setTimeout as pause } from "node:timers/promises";
import { expect, it } from "vitest";
import { BUSY_MACHINE_MS } from "../../timeouts.ts";
import { idOf } from "../numbers.ts";
import type { Registry } from "../registry.ts";
import { RegistryFixture } from "../registry-fixture.ts";
import { expectNoBusyLoop } from "./outages.ts";

/** Shorter than the time-out of a request, in milliseconds, and long enough for a busy machine. */
const AT_ONCE_MS = 10_000;
/** The default time-out of a lookup with some tolerance, in milliseconds. */
const LOOKUP_LIMIT_MS = 4_000;
const SILENT_MS = 5_000;

export function silence(registry: Registry): void {
  it("does not hang if the server accepts connections without answering, and recovers", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    await fixture.put([1, 2]);
    fixture.proxy.hold();

    const startedAt = performance.now();
    const announces = registry.without?.announce === undefined;
    const [lookup, announcing] = [fixture.discovery().lookup(), announces && fixture.announce(3)];
    const trouble = { code: expect.stringMatching(/TIMED_OUT|UNAVAILABLE/), retryable: true };
    await Promise.all([
      expect(lookup).rejects.toMatchObject(trouble),
      announcing && expect(announcing).rejects.toMatchObject(trouble),
    ]);
    const subscriber = fixture.follow();
    await subscriber.noticesTrouble();
    expect(performance.now() - startedAt).toBeLessThan(2 * LOOKUP_LIMIT_MS + registry.noticeMs + 2 * BUSY_MACHINE_MS);
    expectNoBusyLoop(await fixture.during(() => pause(SILENT_MS)));

    fixture.proxy.pass();
    await subscriber.lists([1, 2]);
  });

  it("aborts a pending request immediately", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    fixture.proxy.hold();
    const acts = ["lookup", "announce"] as const;
    for (const act of acts.filter((each) => each === "lookup" || registry.without?.announce === undefined)) {
      const abort = new AbortController();
      const { signal } = abort;
      const accepted = fixture.proxy.accepted;
      const asking = act === "lookup" ? fixture.lookup({}, { signal }) : fixture.announce(1, {}, { signal });
      const outcome = asking.catch((error: unknown) => error);
      while (fixture.proxy.accepted === accepted) await pause(5);
      const abortedAt = performance.now();
      const reason = new Error("no longer wanted");
      abort.abort(reason);
      expect(await outcome).toBe(reason);
      expect(performance.now() - abortedAt).toBeLessThan(AT_ONCE_MS);
    }
  });

  it("detects an open connection without data in time, and keeps the listing", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    await fixture.put([1, 2]);
    const subscriber = fixture.follow();
    await subscriber.lists([1, 2]);

    fixture.proxy.hold();
    await fixture.put([3]);
    await subscriber.noticesTrouble();
    expect(subscriber.ids).toEqual([1, 2].map(idOf));
    fixture.proxy.reset();
    fixture.proxy.pass();

    await subscriber.lists([1, 2, 3]);
    expect(subscriber.dropped([1, 2])).toEqual([]);
  });
}
