import { describe, expect, it, vi } from "vitest";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { removed } from "../src/adapter/index.js";
import { type DiscoveryDefinition, defineDiscovery, unreadable } from "../src/index.js";
import { Consumer } from "./support/consumer.js";
import { scriptedSource } from "./support/scripted-source.js";

const define = (more: Partial<DiscoveryDefinition> = {}) =>
  defineDiscovery({ name: "acme", lookup: async () => ["a:1"], ...more });

describe("a discovery", () => {
  it("has no optional method that its definition lacks, and no hints about its address", async () => {
    const discovery = define();
    expect([discovery.lookupUnfiltered, discovery.describeQuery]).toEqual([undefined, undefined]);
    expect(await discovery.addressHints?.({ port: 1 } as never)).toEqual({});
  });

  it("normalizes an unfiltered lookup like any other", async () => {
    const report = vi.fn();
    const discovery = define({ defaultPort: 7, lookupUnfiltered: async () => ["b", unreadable("c is no JSON.")] });
    expect(await discovery.lookupUnfiltered?.({ report })).toEqual([{ host: "b", port: 7 }]);
    expect(report.mock.calls).toMatchObject([
      [{ code: "MALFORMED_RECORD", adapter: "acme", message: expect.stringContaining("c is no JSON.") }],
    ]);
  });

  it("describes its query without a password", () => {
    const described = define({ describeQuery: () => "the key orders at redis://app:hunter2@db" }).describeQuery?.();
    expect(described).toContain("the key orders");
    expect(described).not.toContain("hunter2");
  });

  it("closes its client after it has given hints about its address", async () => {
    const clock = new VirtualClock();
    const onIdle = vi.fn();
    const hints = { host: "10.0.0.1" };
    const discovery = define({ clock, onIdle, addressHints: (() => hints) as never });
    expect(await discovery.addressHints?.({ port: 1 } as never)).toEqual(hints);
    await clock.advance(0);
    expect(onIdle).toHaveBeenCalledOnce();
  });

  it.each([
    [3, /: r1\. r2\. r3\.$/],
    [5, /: r1\. r2\. r3\. \(and 2 more\)$/],
  ])("names at most three of %i reasons if no record can be read", async (count, reasons) => {
    const records = Array.from({ length: count }, (_, at) => unreadable(`r${at + 1}.`));
    await expect(define({ lookup: async () => [...records, ...records] }).lookup()).rejects.toMatchObject({
      code: "INVALID_RESPONSE",
      message: expect.stringMatching(reasons),
    });
  });

  it.each<[object, number]>([
    [{}, 1],
    [{ followsRemovals: true }, 3],
  ])("passes %j on to its definition, and then yields %i listings of two changed removals", async (request, count) => {
    const clock = new VirtualClock();
    const source = scriptedSource({ clock });
    await using discovery = source.discovery;
    const consumer = new Consumer(discovery.subscribe(request));
    for (const removals of [[], [removed("b:1")], [removed("b:1"), removed("c:1", { isServing: true })]]) {
      await clock.advance(0);
      source.current.push(["a:1", ...removals]);
    }
    await clock.advance(0);
    expect(source.current.request).toEqual({ signal: expect.anything(), report: expect.anything(), ...request });
    expect(consumer.seen).toEqual(Array(count).fill(["a:1"]));
  });
});
