import { describe, expect, it, vi } from "vitest";
import {
  type Announcement,
  DiscoveryError,
  debounce,
  defineDiscovery,
  fallback,
  map,
  merge,
  type ServiceDiscovery,
  sleep,
  supervise,
} from "../src/index.js";
import { Consumer } from "./support/consumer.js";
import { scriptedSource } from "./support/scripted-source.js";
import { world } from "./support/world.js";

const SELF = { host: "me", port: 1 };

describe("the options of combinators", () => {
  it.each<[string, (source: ServiceDiscovery, ms: number) => unknown]>([
    ["settleMs", (source, settleMs) => merge([source], { settleMs })],
    ["patienceMs", (source, patienceMs) => fallback([source], { patienceMs })],
    ["firstListingMs", (source, firstListingMs) => supervise(source, { firstListingMs })],
    ["maxWaitMs", (source, maxWaitMs) => debounce(source, 1, { maxWaitMs })],
  ])("take only a duration as %s", (option, combine) => {
    for (const ms of [0, Infinity]) combine(world().a, ms);
    for (const ms of [-1, Number.NaN, "1s" as never]) expect(() => combine(world().a, ms)).toThrow(`${option} must be`);
  });

  it.each<[string, (source: ServiceDiscovery, options: never) => unknown]>([
    ["merge", (source, options) => merge([source], options)],
    ["fallback", (source, options) => fallback([source], options)],
    ["supervise", (source, options) => supervise(source, options)],
    ["debounce", (source, options) => debounce(source, 0, options)],
  ])("are checked by %s, which names itself and the unknown option", (name, combine) => {
    expect(() => combine(world().a, { wait: 1 } as never)).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringMatching(`${name}.*wait`) }),
    );
  });

  it.each([
    ["merge", "settleMs"],
    ["fallback", "patienceMs"],
  ] as const)("let %s wait for a silent source as long as %s says", async (name, option) => {
    const { b, clock, options } = world();
    b.set(["b:1"]);
    const sources = [scriptedSource({ clock }).discovery, b];
    await using combined = { merge, fallback: fallback as typeof merge }[name](sources, { ...options, [option]: 70 });
    const consumer = new Consumer(combined.subscribe());
    await clock.advance(69);
    expect(consumer.seen).toEqual([]);
    await clock.advance(1);
    expect(consumer.seen).toEqual([["b:1"]]);
    expect(combined.name).toBe(`${name}(scripted, b)`);
  });

  it.each([
    [{}, 500],
    [{ maxWaitMs: 230 }, 230],
  ])("%j let debounce hold back the changes of a source that is never quiet for %i ms", async (given, waitMs) => {
    const { a, clock } = world();
    await using debounced = debounce(a, 100, { clock, ...given });
    const consumer = new Consumer(debounced.subscribe());
    await clock.advance(0);
    for (let port = 1; consumer.seen.length < 2; await clock.advance(10)) a.set([`a:${port++}`]);
    expect(clock.now()).toBe(waitMs);
  });
});

describe("the error of a combinator whose sources all fail", () => {
  it.each([
    ["FORBIDDEN", "UNAUTHENTICATED", false],
    ["FORBIDDEN", "UNAVAILABLE", true],
  ] as const)(
    "with %s and %s has the first code and both causes, and is retryable: %s",
    async (one, two, retryable) => {
      const { a, b } = world();
      const cause = [new DiscoveryError(one, "first"), new DiscoveryError(two, "second")];
      [a.outage, b.outage] = cause;
      await expect(merge(a, b).lookup()).rejects.toMatchObject({
        code: one,
        retryable,
        cause,
        adapter: "merge(a, b)",
        message: expect.stringMatching(/first \| second/),
      });
    },
  );
});

describe("an announcement through a combinator", () => {
  it("is healthy only while it is healthy in all sources", async () => {
    const { clock, options } = world();
    const setters: ((isHealthy: boolean) => void)[] = [];
    const source = (name: string) =>
      defineDiscovery({
        name,
        clock,
        lookup: async () => [],
        async announce(_, { onHealth }) {
          setters.push((isHealthy) => onHealth?.(isHealthy));
          return { withdraw: async () => {} };
        },
      });
    const onHealth = vi.fn();
    await using merged = merge([source("a"), source("b")], options);
    await merged.announce(SELF, { onHealth });
    await clock.advance(0);
    for (const isHealthy of [false, true]) for (const set of setters) set(isHealthy);
    expect(onHealth.mock.calls.flat()).toEqual([false, false, false, true]);
  });

  it("is unhealthy until a failed source has accepted it, which is tried with the given backoff", async () => {
    const { a, b, clock } = world();
    b.outage = new Error("down");
    const health: string[] = [];
    await using merged = merge([a, b], { clock, backoff: { delayMs: (failures) => 10 * failures } });
    await merged.announce(SELF, { onHealth: (isHealthy) => void health.push(`${isHealthy} at ${clock.now()}`) });
    await clock.advance(10);
    b.outage = undefined;
    await clock.advance(100);
    expect(health).toEqual(["false at 0", "false at 10", "true at 30"]);
  });

  it("gives a slow source the latest readiness, and reports if that source cannot change its record", async () => {
    const { a, b, clock, options } = world();
    const slow = (name: string, announce: () => Promise<Announcement>) => ({
      name,
      lookup: a.lookup,
      subscribe: a.subscribe,
      announce: () => sleep(clock, 100).then(announce),
    });
    const fixed = slow("fixed", async () => ({ instance: SELF, [Symbol.asyncDispose]: async () => {} }));
    const report = vi.fn();
    await using merged = merge([a, slow("slow", () => b.announce(SELF)), fixed], options);
    await (await merged.announce(SELF, { report })).setReady?.(false);
    await clock.advance(100);
    expect(b.listing).toEqual([{ ...SELF, metadata: { ready: "false" } }]);
    expect(report.mock.calls).toMatchObject([[{ code: "MISCONFIGURED", adapter: "fixed" }]]);
  });

  it("has the instance that its source has registered", async () => {
    const instance = { host: "10.0.0.1", port: 2 };
    const announce = async () => ({ instance, withdraw: async () => {} });
    const source = defineDiscovery({ name: "a", lookup: async () => [], announce });
    await using combined = merge(map(source, (each) => each));
    expect((await combined.announce(SELF)).instance).toEqual(instance);
  });
});
