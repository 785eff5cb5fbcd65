import { setTimeout as pause } from "node:timers/promises";
import { expect, it } from "vitest";
import { idOf, numbersTo } from "../numbers.ts";
import type { Registry } from "../registry.ts";
import { RegistryFixture } from "../registry-fixture.ts";

const CHANGES = 1_000;
const EVERY_MS = 20;
/** How many instances are added and removed. */
const FLUX = 30;
/** How much a heap may grow without a leak, because of caches and compiled code, in bytes. */
const FLAT_BYTES = 8 * 2 ** 20;

export function load(registry: Registry): void {
  it("has the right listing and a constant heap after 50 changes per second for 20 s", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const client = await fixture.visit();
    await client.lists([]);
    const present = new Set<number>();
    const change = async (count: number) => {
      const startedAt = performance.now();
      for (let made = 0; made < count; made++) {
        const number = 1 + ((made * 7) % FLUX);
        if (present.delete(number)) await fixture.remove([number]);
        else await fixture.put([number]).then(() => present.add(number));
        await pause(Math.max(0, startedAt + EVERY_MS * (made + 1) - performance.now()));
      }
      await client.lists([...present].map(idOf));
    };
    // Warm up first, so that compiled code and caches do not count as growth.
    await change(CHANGES / 5);
    const before = await client.heap();
    await change(CHANGES);
    expect(present.size).toBeGreaterThan(0);
    expect((await client.heap()) - before).toBeLessThan(FLAT_BYTES);
  });
}

/** Runs alone: the other tests share its event loop, and would use up the time limit of a lookup with many pages. */
export function largeListing(registry: Registry): void {
  it("lists 1,000 instances, and detects the addition and removal of one", { concurrent: false }, async ({
    onTestFinished,
  }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const allNumbers = numbersTo(1_000);
    await fixture.put(allNumbers);
    expect(await fixture.lookup()).toHaveLength(1_000);
    const subscriber = fixture.follow();
    await subscriber.lists(allNumbers);
    await fixture.remove([500]);
    await subscriber.lists(allNumbers.filter((number) => number !== 500));
    await fixture.put([500, 1_001]);
    await subscriber.lists(numbersTo(1_001));
    expect(subscriber.problems).toEqual([]);
  });
}
