import { systemClock } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { STORE_CONFORMANCE_GROUPS, type StoreHarness, storeConformance } from "../src/index.js";
import { brokenGuards } from "./broken/store-guards.js";
import { brokenOperations } from "./broken/store-operations.js";
import { brokenPeeks } from "./broken/store-peeks.js";
import { brokenRecords } from "./broken/store-records.js";
import { brokenRequests } from "./broken/store-requests.js";
import { brokenSnapshots } from "./broken/store-snapshots.js";
import { runStoreSuite } from "./support/collecting-runner.js";
import { MapStore, mapHarness } from "./support/map-store.js";
import { inVirtualTime } from "./support/virtual-time.js";

const HANDLES = "a disposed store leaves no handles open";
const broken = [
  ...brokenRecords,
  ...brokenRequests,
  ...brokenPeeks,
  ...brokenOperations,
  ...brokenGuards,
  ...brokenSnapshots,
];
const names = STORE_CONFORMANCE_GROUPS.flatMap(({ cases }) => cases.map(({ name }) => name));

describe("the suite for stores", () => {
  it("accepts a correct store", async () => {
    const { failed, results } = await inVirtualTime(() => runStoreSuite(mapHarness(), (name) => name !== HANDLES));
    expect(failed.map(({ name, error }) => `${name}: ${error?.message}`)).toEqual([]);
    expect(results).toHaveLength(names.length - 1);
  });

  it.each(broken)("rejects a store that %s", async (_, rejectedBy, says, Kind) => {
    const run = () => runStoreSuite(mapHarness(Kind), (name) => name.startsWith(rejectedBy));
    const { results } = await inVirtualTime(run);
    expect(results.map(({ error }) => error?.message)).toEqual([expect.stringContaining(says)]);
  });

  it("accepts the open handles of a correct store, and rejects a timer that is left", async (test) => {
    class Leaking extends MapStore {
      // More than one, because a timer of the test runner may end meanwhile.
      readonly timers = [1, 2].map(() => {
        const timer = systemClock.schedule(60_000, () => {});
        test.onTestFinished(() => timer.cancel());
        return timer;
      });
    }
    const run = (harness: StoreHarness) => runStoreSuite({ ...harness, settleMs: 400 }, (name) => name === HANDLES);
    expect((await run(mapHarness())).failed).toEqual([]);
    const { failed } = await run(mapHarness(Leaking));
    expect(failed[0]?.error?.message).toMatch(/still open after dispose: \d+ × Timeout/);
  });

  it("skips the cases of peek for a store without it, and prints why", async () => {
    class Earlier extends MapStore {
      override peek = undefined as never;
    }
    const run = () => runStoreSuite(mapHarness(Earlier), (name) => name.startsWith("peek"));
    const { failed, printed, results } = await inVirtualTime(run);
    expect(failed).toEqual([]);
    expect(printed).toEqual(results.map(() => expect.stringContaining("(peek: the store has no peek())")));
  });

  it("skips the cases of snapshots on a server that has none, and prints why", async () => {
    class Standalone extends MapStore {
      override snapshot = async () => undefined;
    }
    const run = () => runStoreSuite(mapHarness(Standalone), (name) => name.startsWith("snapshot"));
    const { failed, printed, results } = await inVirtualTime(run);
    expect([failed, results.length > 0]).toEqual([[], true]);
    expect(printed).toEqual(results.map(() => expect.stringContaining("(snapshot: the server has no snapshots)")));
  });

  it("demands none of the later capabilities from a harness and a store without them", async () => {
    class Earlier extends MapStore {
      override read = undefined as never;
      override collections = undefined as never;
      override snapshot = undefined as never;
    }
    const harness = mapHarness(Earlier);
    const open = async () => {
      const { create, restart } = await harness.open();
      return { create, restart: () => restart?.() };
    };
    const { failed, printed } = await inVirtualTime(() =>
      runStoreSuite({ ...harness, open }, (name) => name !== HANDLES),
    );
    expect(failed).toEqual([]);
    expect(printed).toContainEqual(expect.stringContaining("(vanish: the fixture has no vanish())"));
  });

  it("has a broken store for each case", () => {
    expect(names.filter((name) => !broken.some(([, rejectedBy]) => name.startsWith(rejectedBy)))).toEqual([HANDLES]);
  });

  it.each<[string, Partial<StoreHarness>, RegExp]>([
    ["a capability that does not exist", { without: { telepathy: "no" } as never }, /without\.telepathy is not a cap/],
    ["a time limit of nothing", { settleMs: 0 }, /settleMs must be a number of milliseconds above 0/],
  ])("rejects a harness with %s", (_, wrong, message) => {
    const silent = { describe: () => {}, it: () => {}, after: () => {} };
    expect(() => storeConformance(silent, { ...mapHarness(), ...wrong })).toThrow(message);
  });
});
