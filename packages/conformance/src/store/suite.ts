import { type ConformanceRunner, checkRunner, defineSuite, type Skipped } from "../runner.js";
import { within } from "../verdict.js";
import { batches, races } from "./cases/batches.js";
import { contents } from "./cases/contents.js";
import { durability, failures } from "./cases/failures.js";
import { guards } from "./cases/guards.js";
import { due, keys } from "./cases/listings.js";
import { loads } from "./cases/loads.js";
import { operations } from "./cases/operations.js";
import { peek } from "./cases/peek.js";
import { snapshots } from "./cases/snapshots.js";
import { versions } from "./cases/versions.js";
import { StoreContext, type StoreGroup } from "./context/context.js";
import { checkStoreHarness, type StoreCapability, type StoreHarness } from "./context/harness.js";

/** All cases, in the order in which an author should fix failures. */
export const STORE_CONFORMANCE_GROUPS: readonly StoreGroup[] = Object.freeze([
  contents,
  versions,
  batches,
  due,
  keys,
  peek,
  loads,
  snapshots,
  races,
  guards,
  durability,
  failures,
  operations,
]);

/** A skipped case with the missing capability. */
export interface SkippedStoreCase extends Skipped<StoreCapability> {}

/**
 * Defines the suite for stores in a test runner, with one test for every case that the harness supports. After the last
 * case, it prints the skipped ones with the reasons. Cases must run one after the other.
 *
 * @throws TypeError if a member of the runner or the harness is missing or invalid
 */
export function storeConformance(
  runner: ConformanceRunner,
  harness: StoreHarness,
  { print = console.log }: { readonly print?: (line: string) => void } = {},
): readonly SkippedStoreCase[] {
  checkRunner(runner, "storeConformance");
  const timing = checkStoreHarness(harness);
  // For functions that never return.
  const limitMs = 6 * timing.settleMs;
  return defineSuite(runner, {
    kind: "store",
    harness,
    groups: STORE_CONFORMANCE_GROUPS,
    timeoutMs: limitMs + timing.settleMs,
    print,
    async run(one, skip) {
      const context = new StoreContext(await harness.open(), timing);
      try {
        for (const need of one.needs) {
          const reason = await context.lack(need);
          if (reason !== undefined) return skip(need, reason);
        }
        const late = "the case did not finish: a promise of the store or harness never settles";
        await within(one.run(context), limitMs, late);
      } finally {
        await context.close();
      }
    },
  });
}
