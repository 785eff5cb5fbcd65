import { afterAll, describe, expect, it } from "vitest";
import { CLAIMED_CAPABILITIES } from "../src/capability.js";
import { CONFORMANCE_GROUPS, type ConformanceHarness } from "../src/index.js";
import { announcing } from "./broken/announcing.js";
import { changes } from "./broken/changes.js";
import { claims } from "./broken/claims.js";
import { disposal } from "./broken/disposal.js";
import { endings } from "./broken/endings.js";
import { failures } from "./broken/failures.js";
import { handles, stopLeaks } from "./broken/handles.js";
import { identity } from "./broken/identity.js";
import { listings } from "./broken/listings.js";
import { lookups } from "./broken/lookups.js";
import { refusals } from "./broken/refusals.js";
import { type BrokenWatch, watches } from "./broken/watches.js";
import { smallHarness, startServer } from "./small/harness.ts";
import { mutants } from "./small/mutants.ts";
import type { BrokenAdapter } from "./support/broken-adapter.js";
import { runSuite } from "./support/collecting-runner.js";
import { registryHarness } from "./support/registry-harness.js";
import { inVirtualTime } from "./support/virtual-time.js";

const inMemory = [
  ...identity,
  ...listings,
  ...lookups,
  ...changes,
  ...endings,
  ...disposal,
  ...failures,
  ...announcing,
];

/** The cases that have rejected a broken adapter. */
const rejecting = new Set<string>();

describe("the suite rejects a broken adapter with advice", () => {
  const without = { handles: "real timers cannot be counted in virtual time" };
  for (const adapter of inMemory) {
    it(`if the adapter ${adapter.that}`, async () => {
      await inVirtualTime(() => rejects(adapter, { without }));
    });
  }
});

describe("the suite rejects an adapter that lacks what its harness claims", () => {
  const adapters: readonly Omit<BrokenWatch, "corrected">[] = [...claims, ...watches, ...refusals];
  for (const { that, make, rejectedBy, says, harness: overrides } of adapters) {
    it(`if the adapter ${that}`, async () => {
      const harness = registryHarness(make, { has: CLAIMED_CAPABILITIES, ...overrides });
      const { failed } = await inVirtualTime(() => runSuite(harness, (name) => name === rejectedBy));
      expect(failed[0]?.error?.message ?? "passed").toMatch(says);
      rejecting.add(rejectedBy);
    });
  }
});

describe("the suite rejects an adapter that leaves handles open", () => {
  afterAll(stopLeaks);
  // Other cases are ignored: they may fail on a busy machine, because this runs in real time.
  const group = CONFORMANCE_GROUPS.find(({ name }) => name === "handles");
  const names = group?.cases.map(({ name }) => name) ?? [];
  for (const adapter of handles) it(`if the adapter ${adapter.that}`, () => rejects(adapter, { settleMs: 400 }, names));
});

describe("the suite rejects an adapter of a real server", async () => {
  const server = await startServer();
  afterAll(() => void server.process.kill());
  for (const { that, make, rejectedBy, says } of mutants) {
    // Handles are counted for the whole process.
    it(`if the adapter ${that}`, { concurrent: !rejectedBy.includes("handles") }, async () => {
      const harness = { ...smallHarness(server.port, make), settleMs: 5_000, silenceMs: 8_000, expiryMs: 8_000 };
      const { failed } = await runSuite(harness, (name) => name === rejectedBy);
      expect(failed[0]?.error?.message ?? "passed").toMatch(says);
      rejecting.add(rejectedBy);
    });
  }
});

it("every case of the suite rejects at least one broken adapter", () => {
  const names = CONFORMANCE_GROUPS.flatMap((group) => group.cases.map(({ name }) => name));
  expect(names.filter((name) => !rejecting.has(name))).toEqual([]);
});

/** @param among the names of the relevant cases; default all */
async function rejects(
  adapter: BrokenAdapter,
  overrides: Partial<ConformanceHarness>,
  among?: readonly string[],
): Promise<void> {
  const { failed: all } = await runSuite(registryHarness(adapter.make, overrides));
  const failed = all.filter(({ name }) => among?.includes(name) ?? true);
  for (const { name } of failed) rejecting.add(name);
  const others = failed.map(({ name }) => name).filter((name) => name !== adapter.rejectedBy);
  const meant = failed.find(({ name }) => name === adapter.rejectedBy);
  expect(meant?.error?.message ?? `passed, while these failed: ${others.join("; ")}`).toMatch(adapter.says);
  expect(others.length, `these cases failed, too: ${others.join("; ")}`).toBeLessThanOrEqual(adapter.also ?? 2);
}
