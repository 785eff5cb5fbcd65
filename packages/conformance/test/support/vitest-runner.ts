import { afterAll, describe, it } from "vitest";
import type { ConformanceRunner } from "../../src/runner.js";

/** vitest without `it.skip`. Hundreds of cases that do not apply would hide the few tests that a missing server skips. */
export const runner: ConformanceRunner = {
  describe,
  it: (name, body, timeoutMs) => it(name, body, timeoutMs),
  afterAll,
};
