import { afterAll, describe, it } from "vitest";
import type { ConformanceRunner } from "../../src/runner.js";

/** vitest without `it.skip`. Hundreds of cases that do not apply would hide the few tests that a missing server skips. */
export const runner: ConformanceRunner = {
  describe,
  it: (name, body, timeoutMs) => it(name, body, timeoutMs),
  afterAll,
};

/** Runs only these groups of a suite. For a variant that differs from the main one in nothing else. */
export function onlyGroups(...groups: string[]): ConformanceRunner {
  const missing = new Set(groups);
  let isInSuite = false;
  return {
    ...runner,
    describe(name, body) {
      if (isInSuite) return missing.delete(name) && describe(name, body);
      return describe(name, () => {
        isInSuite = true;
        body();
        if (missing.size > 0) throw new Error(`${name} has no cases in these groups: ${[...missing].join(", ")}`);
      });
    },
  };
}
