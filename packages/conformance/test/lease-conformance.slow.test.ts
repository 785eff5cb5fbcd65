import { connect, type Socket } from "node:net";
import { systemClock } from "@rollcall/core";
import { inMemoryLease } from "@rollcall/core/lease";
import { afterAll, describe, expect, it } from "vitest";
import { faultProxy, LEASE_CONFORMANCE_GROUPS, type LeaseHarness, leaseConformance } from "../src/index.js";
import { leaseValues } from "./broken/lease-values.js";
import { leases } from "./broken/leases.js";
import { runLeaseSuite } from "./support/collecting-runner.js";
import { storeHarness } from "./support/store-lease.js";
import { inVirtualTime } from "./support/virtual-time.js";

const HANDLES = "a disposed lease leaves no handles open";
const CONNECTING = "a lease that is disposed while it connects leaves no handles open";
const without = { handles: "real timers cannot be counted in virtual time" };
const broken = [...leases, ...leaseValues];
const names = LEASE_CONFORMANCE_GROUPS.flatMap(({ cases }) => cases.map(({ name }) => name));

describe("the suite for leases", () => {
  it("accepts a correct lease", async () => {
    const { failed, results } = await inVirtualTime(() => runLeaseSuite(storeHarness({}, { without })));
    expect(failed.map(({ name, error }) => `${name}: ${error?.message}`)).toEqual([]);
    expect(results.map(({ name }) => name)).toEqual(names.filter((name) => ![HANDLES, CONNECTING].includes(name)));
  });

  it("skips the cases for values if the lease has none", async () => {
    const harness = storeHarness({ definition: () => ({ values: undefined }) }, { without });
    const { failed, skipped } = await inVirtualTime(() => runLeaseSuite(harness));
    expect(failed).toEqual([]);
    const { cases = [] } = LEASE_CONFORMANCE_GROUPS.find(({ name }) => name === "values") ?? {};
    expect(skipped.filter(({ capability }) => capability === "values")).toHaveLength(cases.length);
  });

  for (const { that, rejectedBy, says, ...defect } of broken) {
    it(`rejects a lease that ${that}`, async () => {
      const harness = storeHarness(defect, { without });
      const { failed } = await inVirtualTime(() => runLeaseSuite(harness, (name) => name === rejectedBy));
      expect(failed[0]?.error?.message ?? "passed").toMatch(says);
    });
  }

  it("accepts the open handles of a correct lease, and rejects a timer that is left", async () => {
    const timers: { cancel(): void }[] = [];
    afterAll(() => {
      for (const timer of timers) timer.cancel();
    });
    const harness = (use: () => void): LeaseHarness => ({
      name: "handles",
      settleMs: 400,
      open: () => ({
        create() {
          use();
          return { lease: inMemoryLease() };
        },
      }),
    });
    const run = (use: () => void) => runLeaseSuite(harness(use), (name) => name === HANDLES);
    expect((await run(() => {})).failed).toEqual([]);
    // More than one for each lease, because a timer of the test runner may end meanwhile.
    const leave = () => systemClock.schedule(60_000, () => {});
    const { failed } = await run(() => timers.push(leave(), leave()));
    expect(failed[0]?.error?.message).toMatch(/still open after dispose: \d+ × Timeout/);
  });

  it.for([
    ["accepts", "destroy", /passed/],
    ["rejects", "end", /Destroy sockets that are still connecting/],
  ] as const)("%s a lease whose dispose calls %s() of a connecting socket", async ([, close, says], test) => {
    const create = async () => {
      const door = await faultProxy({ port: 0 });
      const lease = inMemoryLease();
      let socket: Socket | undefined;
      lease.faults.before = () => {
        socket ??= connect(door.port, door.host).on("error", () => {});
      };
      test.onTestFinished(() => void socket?.destroy());
      const dispose = () => lease[Symbol.asyncDispose]().then(() => void socket?.[close]());
      return { lease: { ...lease, [Symbol.asyncDispose]: dispose }, door };
    };
    const harness = { name: "connecting", settleMs: 400, open: () => ({ create }) };
    const { failed } = await runLeaseSuite(harness, (name) => name === CONNECTING);
    expect(failed[0]?.error?.message ?? "passed").toMatch(says);
  });

  it("has a broken lease for each case", () => {
    const rejecting = new Set([HANDLES, CONNECTING, ...broken.map(({ rejectedBy }) => rejectedBy)]);
    expect(names.filter((name) => !rejecting.has(name))).toEqual([]);
  });

  it.each<[string, Partial<LeaseHarness>, RegExp]>([
    ["an empty name", { name: " " }, /name must be a non-empty text/],
    ["a capability that does not exist", { without: { telepathy: "no" } as never }, /without\.telepathy is not a cap/],
    ["a time limit of nothing", { expiryMs: 0 }, /expiryMs must be a number of milliseconds above 0/],
  ])("rejects a harness with %s", (_, wrong, message) => {
    const silent = { describe: () => {}, it: () => {}, after: () => {} };
    expect(() => leaseConformance(silent, { ...storeHarness(), ...wrong })).toThrow(message);
  });
});
