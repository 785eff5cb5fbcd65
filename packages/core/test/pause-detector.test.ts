import { expect, it } from "vitest";
import { PauseDetector } from "../src/runtime/pause-detector.js";

it("a timer that is not set, not due or only a little late shows no pause", () => {
  const pauses = new PauseDetector(100);
  expect([Infinity, 2_000, 1_000, 900].map((dueAt) => pauses.check(1_000, dueAt))).toEqual([0, 0, 0, 0]);
});

it("a pause counts once if a message is handled before the late timer", () => {
  const pauses = new PauseDetector(100);
  expect(pauses.check(5_000, 1_000)).toBe(4_000);
  expect(pauses.check(5_001, 1_000)).toBe(0);
});

it("a second pause before the same timer counts from the end of the first pause", () => {
  const pauses = new PauseDetector(100);
  pauses.check(5_000, 1_000);
  expect(pauses.check(5_300, 1_000)).toBe(300);
});
