import { setTimeout as pause } from "node:timers/promises";
import { expect, it } from "vitest";
import { BUSY_MACHINE_MS } from "../../timeouts.ts";
import { idOf } from "../numbers.ts";
import type { Registry } from "../registry.ts";
import { RegistryFixture } from "../registry-fixture.ts";

/** In milliseconds. Without an answer, withdrawing takes its whole time-out. */
const END_LIMIT_MS = 6_000 + BUSY_MACHINE_MS;

export function processes(registry: Registry): void {
  it.for([
    ["while the registry is running", async () => {}],
    ["while the registry is down", (fixture: RegistryFixture) => fixture.server.kill()],
    ["while the registry does not answer", async (fixture: RegistryFixture) => fixture.proxy.hold()],
  ] as const)("lets a process end after it has disposed everything, %s", async ([, fault], { onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const client = await fixture.visit(1);
    await client.lists([idOf(1)]);
    await fault(fixture);
    expect((await client.kill("SIGTERM", END_LIMIT_MS)).code, `${client}`).toBe(0);
  });

  it("does not depend on the time of day, which may jump in both directions", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(registry, onTestFinished);
    const client = await fixture.visit(1);
    const subscriber = fixture.follow();
    await subscriber.lists([1]);
    for (const number of [2, 3]) {
      client.jump();
      // Long enough for all registrations to expire if they used that clock.
      await pause(registry.expiryMs);
      await fixture.put([number]);
      await client.lists([1, ...[2, 3].filter((each) => each <= number)].map(idOf));
    }
    await subscriber.lists([1, 2, 3]);
    expect(subscriber.dropped([1])).toEqual([]);
  });

  if (registry.without?.announce === undefined)
    it("lists a process again that paused for longer than the lifetime of its registration", async ({
      onTestFinished,
    }) => {
      const fixture = await RegistryFixture.begin(registry, onTestFinished);
      const client = await fixture.visit(1);
      const subscriber = fixture.follow();
      await subscriber.lists([1]);

      client.signal("SIGSTOP");
      await subscriber.lists([], registry.expiryMs + BUSY_MACHINE_MS);
      await fixture.put([2]);
      client.signal("SIGCONT");

      await subscriber.lists([1, 2]);
      await client.lists([idOf(1), idOf(2)]);
    });
}
