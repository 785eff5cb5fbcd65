import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { suspicionTimeoutMs } from "../src/state/member-states.js";

describe("duration of a suspicion", () => {
  it.each([
    [0, 10_000],
    [1, 6985],
    [2, 5222],
    [3, 3971],
    [4, 3000],
    [5, 3000],
    [100, 3000],
  ])("with %i of 4 confirmations, between 3 s and 10 s, a suspicion lasts %i ms", (confirmations, expected) => {
    expect(Math.round(suspicionTimeoutMs(3000, 10_000, confirmations, 4))).toBe(expected);
  });

  it("a suspicion has the shortest duration if no member can confirm it", () => {
    expect(suspicionTimeoutMs(3000, 10_000, 0, 0)).toBe(3000);
  });

  it("the duration stays between its limits and never grows with a confirmation", async () => {
    const ms = fc.integer({ min: 1, max: 60_000 });
    const few = fc.integer({ min: 0, max: 15 });
    const property = fc.property(ms, ms, few, few, (a, b, confirmations, wanted) => {
      const [min, max] = [Math.min(a, b), Math.max(a, b)];
      const lasts = suspicionTimeoutMs(min, max, confirmations, wanted);
      expect(lasts).toBeGreaterThanOrEqual(min);
      expect(lasts).toBeLessThanOrEqual(max);
      expect(suspicionTimeoutMs(min, max, confirmations + 1, wanted)).toBeLessThanOrEqual(lasts);
    });
    await fc.assert(property);
  });
});
