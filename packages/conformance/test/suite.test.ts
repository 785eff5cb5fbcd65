import { describe, expect, it } from "vitest";
import { type ConformanceHarness, type ConformanceRunner, discoveryConformance } from "../src/index.js";
import { runSuite } from "./support/collecting-runner.js";
import { registryHarness } from "./support/registry-harness.js";
import { inVirtualTime } from "./support/virtual-time.js";

const silent: ConformanceRunner = { describe: () => {}, it: () => {}, after: () => {} };

describe("discoveryConformance rejects a harness with", () => {
  const harness = registryHarness();
  const cases: [string, Partial<ConformanceHarness>, RegExp][] = [
    ["an empty name", { name: " " }, /name must be a non-empty text/],
    ["no open", { open: undefined as never }, /open must be a function/],
    ["a capability that does not exist", { without: { telepathy: "no" } as never }, /without\.telepathy is not a cap/],
    ["a capability without a reason", { without: { ids: "" } }, /without\.ids must give the reason/],
    ["a bound of nothing", { settleMs: 0 }, /settleMs must be a number of milliseconds above 0/],
    ["a bound that is no number", { quietMs: Number.NaN }, /quietMs must be a number of milliseconds above 0/],
    ["no telling a release from a time-out", { releaseMs: 600 }, /releaseMs must be shorter than lookupTimeoutMs/],
  ];
  it.each(cases)("%s", (_, wrong, message) => {
    expect(() => discoveryConformance(silent, { ...harness, ...wrong })).toThrow(message);
  });
});

describe("discoveryConformance rejects a runner without", () => {
  it("describe", () => {
    expect(() => discoveryConformance({ it: () => {}, after: () => {} } as never, registryHarness())).toThrow(
      /needs the test runner's describe: pass \{ describe, it, after \}/,
    );
  });

  it("after or afterAll", () => {
    expect(() => discoveryConformance({ describe: () => {}, it: () => {} }, registryHarness())).toThrow(
      /pass after \(node:test, mocha\) or afterAll \(vitest\)/,
    );
  });
});

describe("a case with a missing capability", () => {
  const without = { ids: "the mechanism has none", stall: "the server cannot be paused" };

  it("is skipped, and printed with its reason after the last case", async () => {
    const { printed, skipped } = await inVirtualTime(() => runSuite(registryHarness(undefined, { without })));
    expect(printed).toContain("registry: skipped: listings contain the registered ids (ids: the mechanism has none)");
    expect(printed).toContain(
      "registry: skipped: a lookup without an answer fails with TIMED_OUT (stall: the server cannot be paused)",
    );
    expect(printed).toHaveLength(skipped.length);
  });

  it("is passed to it.skip of the runner, and does not run", () => {
    const skipped: string[] = [];
    const run: string[] = [];
    const runner: ConformanceRunner = {
      describe: (_, body) => body(),
      it: Object.assign((name: string) => run.push(name), { skip: (name: string) => skipped.push(name) }),
      afterAll: () => {},
    };
    const returned = discoveryConformance(runner, registryHarness(undefined, { without }));
    expect(skipped).toEqual(returned.map(({ name }) => name));
    expect(returned.map(({ name }) => name)).toContain("listings contain the registered ids");
    expect(run).not.toContain("listings contain the registered ids");
  });

  it("is skipped with advice if it is the door, which a fixture may leave out", async () => {
    const { name, open } = registryHarness();
    const skipped: string[] = [];
    const cases = new Map<string, (test: object) => unknown>();
    const runner: ConformanceRunner = {
      describe: (_, body) => body(),
      it: (title, body) => cases.set(title, body as never),
      afterAll: () => {},
    };
    const returned = discoveryConformance(runner, { name, open });
    const title = "a disposed discovery leaves no connection open";
    await cases.get(title)?.({ skip: (reason: string) => skipped.push(reason) });
    const reason = "the fixture has no door: open a faultProxy() before the server, or give the reason in without.door";
    expect(skipped).toEqual([reason]);
    expect(returned).toEqual([{ name: title, capability: "door", reason }]);
  });

  it("fails if the harness gives no reason", async () => {
    const { open, ...rest } = registryHarness();
    const harness: ConformanceHarness = {
      ...rest,
      async open() {
        const { forget: _, ...backend } = await open();
        return backend;
      },
    };
    const { failed } = await inVirtualTime(() =>
      runSuite({ ...harness, without: { ...harness.without, handles: "virtual time" } }),
    );
    expect(new Set(failed.map(({ error }) => error?.message))).toEqual(
      new Set(['the fixture of harness "registry" has no forget(): add it, or give the reason in without.forget.']),
    );
  });
});

describe("the fixture of a harness", () => {
  const without = { handles: "real timers cannot be counted in virtual time" };

  it("is disposed once per case, even after a failure, and the harness after the last case", async () => {
    const { open, ...rest } = registryHarness(undefined, { without });
    let opened = 0;
    const disposed: string[] = [];
    const { results } = await inVirtualTime(() =>
      runSuite({
        ...rest,
        async open() {
          if (++opened === 1) return { ...(await open()), add: () => Promise.reject(new Error("no")), dispose };
          return { ...(await open()), dispose };
        },
        dispose: () => void disposed.push("harness"),
      }),
    );
    function dispose() {
      disposed.push("backend");
    }
    expect(disposed.filter((what) => what === "backend")).toHaveLength(results.length);
    expect(disposed.at(-1)).toBe("harness");
    expect(disposed).toHaveLength(results.length + 1);
  });

  it("has to open within the time limit of a case", async () => {
    const hanging = registryHarness(undefined, { without });
    const { failed, results } = await inVirtualTime(() => runSuite({ ...hanging, open: () => new Promise(() => {}) }));
    expect(failed).toHaveLength(results.length);
    expect(failed[0]?.error?.message).toMatch(/open\(\) of harness "registry" did not resolve \(waited \d+ ms\)/);
  });
});
