import { expect, it } from "vitest";
import { SLICES, slice } from "../../../../adapters/kubernetes/test/support/objects.ts";
import type { ApiServer } from "./api-server.ts";
import { endpoint } from "./behaviour.ts";
import { RegistryFixture } from "./registry-fixture.ts";

/** The tests with a server without a watch cache, which depends on etcd's history. */
export function compactedHistory(start: () => Promise<ApiServer>): void {
  it("that loses its history between two pages is asked for the complete list again", async ({ onTestFinished }) => {
    const server = await start();
    const fixture = await RegistryFixture.begin(server, onTestFinished);
    const made = Array.from({ length: 501 }, (_, index) => {
      const host = `10.4.${Math.floor(index / 250)}.${index % 250}`;
      return slice("orders", `s-${index}`, { endpoints: [endpoint(index, {}, host)] });
    });
    for (let from = 0; from < made.length; from += 50) await fixture.create(SLICES, ...made.slice(from, from + 50));
    // Enough latency to request the second page only after the compaction.
    fixture.proxy.delay(300);
    const { bytesBack } = fixture.proxy;
    const looking = fixture.lookup();
    await expect.poll(() => fixture.proxy.bytesBack - bytesBack, { interval: 5 }).toBeGreaterThan(20_000);
    await fixture.delete(SLICES, "s-0");
    await server.compact();
    // A continued list would contain deleted instances.
    expect(await looking).toHaveLength(500);
  });

  it("that loses the history since the last event of a watch is asked for the complete list again", async ({
    onTestFinished,
  }) => {
    const server = await start();
    const fixture = await RegistryFixture.begin(server, onTestFinished);
    await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
    const subscriber = await fixture.subscribe({ watchMs: 1_000 });
    await subscriber.lists("10.1.0.1");
    fixture.proxy.hold();
    // A quiet watch sends only its end. The next watch then starts at a compacted version.
    await expect.poll(() => fixture.proxy.withheld).toBeGreaterThan(0);
    // A change of another service, which the watch does not receive.
    await fixture.create(SLICES, slice("others", "two", { endpoints: [endpoint(2)] }));
    await fixture.create(SLICES, slice("orders", "three", { endpoints: [endpoint(3)] }));
    await fixture.delete(SLICES, "one");
    await server.compact();
    fixture.proxy.pass();
    await subscriber.lists("10.1.0.3");
    await fixture.create(SLICES, slice("orders", "four", { endpoints: [endpoint(4)] }));
    await subscriber.lists("10.1.0.3", "10.1.0.4");
    expect(subscriber.toString()).toMatch(/end: undefined$/);
  });
}
