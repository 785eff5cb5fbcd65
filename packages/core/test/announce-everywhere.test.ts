import { describe, expect, expectTypeOf, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { canAnnounce } from "../src/adapter/index.js";
import {
  type Announcement,
  type Announcer,
  type DiscoveryError,
  debounce,
  defineDiscovery,
  fallback,
  filter,
  merge,
  type ServiceDiscovery,
  type ServiceInstance,
  supervise,
  type WaitingOptions,
} from "../src/index.js";
import { endpoints } from "./support/consumer.js";
import { scriptedSource } from "./support/scripted-source.js";
import { world } from "./support/world.js";

const SELF = { host: "self", port: 1, id: "n1" };

type CombineAll = (
  sources: ServiceDiscovery[],
  options: WaitingOptions,
) => ServiceDiscovery & Announcer & AsyncDisposable;

describe.each([
  ["merge", merge as CombineAll],
  ["fallback", fallback as CombineAll],
])("announcements through %s", (_, combineAll) => {
  it("the instance is announced in all sources that can announce, and withdrawn from all", async () => {
    const { options, a, b } = world();
    const discovery = combineAll([a, b], options);
    const announcement = await discovery.announce(SELF);
    expect(announcement.instance).toEqual(SELF);
    expect([a, b].map(({ listing }) => endpoints(listing))).toEqual([["self:1"], ["self:1"]]);
    await announcement[Symbol.asyncDispose]();
    expect([a, b].map(({ listing }) => endpoints(listing))).toEqual([[], []]);
    await discovery[Symbol.asyncDispose]();
  });

  it("sources that cannot announce are left out, and the result can announce only if a source can", async () => {
    const { options, a } = world();
    const mixed = combineAll([scriptedSource().discovery, a], options);
    await mixed.announce(SELF);
    expect(endpoints(a.listing)).toEqual(["self:1"]);
    await mixed[Symbol.asyncDispose]();
    expect(canAnnounce(combineAll([scriptedSource().discovery], options))).toBe(false);
  });

  it("a failed announcement is reported and retried until it succeeds", async () => {
    const { clock, options, a, b } = world();
    const problems: DiscoveryError[] = [];
    b.outage = new Error("b is down");
    const discovery = combineAll([a, b], options);
    const announcement = await discovery.announce(SELF, { report: (problem) => problems.push(problem) });
    expect(endpoints(a.listing)).toEqual(["self:1"]);
    await clock.advance(2_000);
    expect(problems.map(({ message }) => message)).toEqual(Array.from({ length: 3 }, () => "b: b is down"));
    b.outage = undefined;
    await clock.advance(2_000);
    expect(endpoints(b.listing)).toEqual(["self:1"]);
    expect(clock.pending).toBe(0);
    await announcement[Symbol.asyncDispose]();
    expect([...a.listing, ...b.listing]).toEqual([]);
    await discovery[Symbol.asyncDispose]();
  });

  it("after the withdrawal there are no retries, and a late registration is withdrawn", async () => {
    const { clock, options, a, b } = world();
    b.outage = new Error("b is down");
    const discovery = combineAll([a, b], options);
    const announcement = await discovery.announce(SELF);
    await announcement[Symbol.asyncDispose]();
    b.outage = undefined;
    await clock.advance(60_000);
    expect([...a.listing, ...b.listing]).toEqual([]);
    expect(clock.pending).toBe(0);
    await discovery[Symbol.asyncDispose]();
  });

  it("the withdrawal ends after that of all sources, even if a source ignores its signal", async () => {
    const { options, a } = world();
    const withdrawn: string[] = [];
    const foreign = Object.assign(scriptedSource().discovery, {
      announce: async (self: ServiceInstance) => ({
        instance: self,
        async [Symbol.asyncDispose]() {
          await promisesSettled();
          withdrawn.push(self.host);
        },
      }),
    });
    const announcement = await combineAll([foreign, a], options).announce(SELF);
    await announcement[Symbol.asyncDispose]();
    expect(withdrawn).toEqual(["self"]);
  });

  it("a withdrawal during a registration reports no error", async () => {
    const { options, a } = world();
    const problems: DiscoveryError[] = [];
    const slow = Object.assign(scriptedSource().discovery, { announce: () => new Promise<Announcement>(() => {}) });
    const discovery = combineAll([slow, a], options);
    const announcement = await discovery.announce(SELF, { report: (problem) => problems.push(problem) });
    await announcement[Symbol.asyncDispose]();
    await promisesSettled();
    expect(problems).toEqual([]);
  });

  it("a source that does not answer delays nothing, and its late registration is withdrawn", async () => {
    const { options, a } = world();
    const withdrawn: string[] = [];
    const accept: (() => void)[] = [];
    const late = Object.assign(scriptedSource().discovery, {
      // A custom discovery that ignores its signal.
      announce: (self: ServiceInstance) =>
        new Promise<Announcement>((resolve) => {
          const announcement = {
            instance: self,
            async [Symbol.asyncDispose]() {
              withdrawn.push(self.host);
            },
          };
          accept.push(() => resolve(announcement));
        }),
    });
    const discovery = combineAll([late, a], options);
    const announcement = await discovery.announce(SELF);
    expect(endpoints(a.listing)).toEqual(["self:1"]);
    await announcement[Symbol.asyncDispose]();
    accept[0]?.();
    await promisesSettled();
    expect(withdrawn).toEqual(["self"]);
    expect(a.listing).toEqual([]);

    const abort = new AbortController();
    const rejected = expect(combineAll([late], options).announce(SELF, { signal: abort.signal })).rejects.toBe(
      "leaving",
    );
    await promisesSettled();
    abort.abort("leaving");
    await rejected;
    accept[1]?.();
    await promisesSettled();
    expect(new Set(withdrawn)).toEqual(new Set(["self"]));
    expect(withdrawn.length).toBeGreaterThanOrEqual(2);
  });

  it("the announcement rejects if it fails in all sources", async () => {
    const { clock, options, a, b } = world();
    a.outage = b.outage = new Error("down");
    const discovery = combineAll([a, b], options);
    await expect(discovery.announce(SELF)).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringContaining("no source works: a: down | b: down"),
    });
    expect(clock.pending).toBe(0);
  });
});

describe("type of a combined discovery", () => {
  it("the type has `announce` only if the type of a source has it", () => {
    const { a } = world();
    const plain = scriptedSource().discovery;
    expectTypeOf(merge(plain, a)).toExtend<Announcer>();
    expectTypeOf(fallback([filter(a, () => true), plain], {})).toExtend<Announcer>();
    expectTypeOf(merge(plain, plain)).not.toExtend<Announcer>();
    expectTypeOf(supervise(debounce(a, 10))).toExtend<Announcer>();
    expectTypeOf(supervise(plain)).not.toExtend<Announcer>();
  });
});

it.each([
  [1, ["::"]],
  [2, [undefined, undefined]],
])("a merge of %i discoveries that announce gives them the wildcards %j", async (length, expected) => {
  const wildcards: unknown[] = [];
  const create = () =>
    defineDiscovery({
      name: "acme",
      lookup: async () => [],
      async announce(_, { wildcard }) {
        wildcards.push(wildcard);
        return { async withdraw() {} };
      },
    });
  await using merged = merge(...Array.from({ length }, create));
  await merged.announce({ host: "10.0.0.7", port: 8080 }, { wildcard: "::" });
  expect(wildcards).toEqual(expected);
});
