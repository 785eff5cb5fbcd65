import { defineDiscovery, listingChannel, type ServiceDiscovery, type ServiceInstance } from "@rollcall/core";
import { toDiscoveryError } from "@rollcall/core/adapter";
import { describe, expect, it } from "vitest";
import { CLAIMED_CAPABILITIES } from "../src/capability.js";
import { CONFORMANCE_GROUPS } from "../src/index.js";
import { refusals } from "./broken/refusals.js";
import { type BrokenWatch, watches } from "./broken/watches.js";
import { runSuite, type SuiteResult } from "./support/collecting-runner.js";
import type { HandWrittenOptions } from "./support/hand-written.js";
import { inMemoryHarness } from "./support/in-memory-harness.js";
import { encode, keyOf } from "./support/registry.js";
import { registryHarness, WITHOUT } from "./support/registry-harness.js";
import { inVirtualTime } from "./support/virtual-time.js";

const all = CONFORMANCE_GROUPS.flatMap((group) => group.cases);

describe("the suite accepts", () => {
  const adapters = { "without defineDiscovery": undefined, "made with defineDiscovery": defined };
  for (const [kind, make] of Object.entries(adapters)) {
    it(`a correct adapter ${kind}`, async () => {
      const without = { handles: "real timers cannot be counted in virtual time" };
      const result = await inVirtualTime(() => runSuite(registryHarness(make, { without })));
      expectAllPassed(result, [...Object.keys(WITHOUT), "handles"]);
    });

    it(`the open handles of a correct adapter ${kind}`, async () => {
      const group = CONFORMANCE_GROUPS.find(({ name }) => name === "handles");
      const names = group?.cases.map(({ name }) => name) ?? [];
      const { failed, results } = await runSuite(registryHarness(make), (name) => names.includes(name));
      expect(failed).toEqual([]);
      expect(results).toHaveLength(names.length);
    });
  }

  it.each<BrokenWatch>([...watches, ...refusals])("the correction of an adapter that $that", async (adapter) => {
    const { corrected, rejectedBy } = adapter;
    const harness = registryHarness(corrected, { has: CLAIMED_CAPABILITIES, ...adapter.harness });
    const { failed, results } = await inVirtualTime(() => runSuite(harness, (name) => name === rejectedBy));
    expect(failed).toEqual([]);
    expect(results).toHaveLength(1);
  });

  it("a watch that is too slow for the first attempt of a case", async () => {
    const slow = (options: HandWrittenOptions) => {
      const watch = options.registry.watch.bind(options.registry);
      options.registry.watch = ({ changed, cut }) => watch({ changed: () => void setTimeout(changed, 7_000), cut });
      return defined(options);
    };
    const isWanted = (name: string) => name === "a watch reports each new and each removed instance";
    const { failed, results } = await inVirtualTime(() =>
      runSuite(registryHarness(slow, { settleMs: 30_000 }), isWanted),
    );
    expect(failed).toEqual([]);
    expect(results).toHaveLength(1);
  });

  it("the in-memory discovery of core", async () => {
    expectAllPassed(await runSuite(inMemoryHarness), Object.keys(inMemoryHarness.without ?? {}));
  });
});

function expectAllPassed(result: SuiteResult, lacking: readonly string[]): void {
  expect(result.failed.map(({ name, error }) => `${name}: ${error?.message}`)).toEqual([]);
  const runnable = all.filter(({ needs }) => !needs.some((need) => lacking.includes(need)));
  expect(result.results.map(({ name }) => name)).toEqual(runnable.map(({ name }) => name));
  // Like the harnesses of published plugins, these have no `has`.
  const unclaimed = runnable.filter(({ needs }) => needs.some((need) => CLAIMED_CAPABILITIES.includes(need)));
  expect(result.skipped).toHaveLength(all.length - runnable.length + unclaimed.length);
}

function defined({ registry, path, timeoutMs, renewMs }: HandWrittenOptions): ServiceDiscovery {
  const name = `defined(${path.segments.join("/")})`;
  return defineDiscovery({
    name,
    timeoutMs,
    async *subscribe({ signal }) {
      const changes = listingChannel(signal);
      const unwatch = registry.watch({ changed: () => changes.push([]), cut: (error) => changes.fail(error) });
      try {
        do yield (await registry.read(signal)).map((text) => parse(text));
        while (!(await changes.next()).done);
      } finally {
        unwatch();
      }
    },
    async announce(self, { signal, report }) {
      const put = () => registry.put(keyOf(self), encode(self));
      await put();
      let renewing = Promise.resolve();
      const timer = setInterval(() => {
        renewing = registry
          .has(keyOf(self))
          .then((known) => (known || signal.aborted ? undefined : put()))
          .catch((error) => report(toDiscoveryError(error, name)));
      }, renewMs);
      signal.addEventListener("abort", () => clearInterval(timer));
      return {
        async withdraw() {
          clearInterval(timer);
          await renewing;
          await registry.delete(keyOf(self));
        },
      };
    },
  });
}

function parse(text: string): ServiceInstance | string {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
