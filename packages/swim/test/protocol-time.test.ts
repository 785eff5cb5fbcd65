import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ProtocolTime } from "../src/timing/protocol-time.js";

const OPTIONS = { stallThresholdMs: 100, listenMs: 300 };

describe("protocol time", () => {
  it("protocol time follows the clock while timers are not much delayed", () => {
    const time = new ProtocolTime(1000, OPTIONS);
    expect(time.advance(1500, 1500)).toBe(0);
    expect(time.advance(2100, 2000)).toBe(0);
    expect(time.now).toBe(2100);
    expect(time.onClock(2500)).toBe(2500);
  });

  it("protocol time stands still during a stall and for `listenMs` after it", () => {
    const time = new ProtocolTime(0, OPTIONS);
    expect(time.advance(3000, 1000)).toBe(2000);
    expect(time.now).toBe(700);
    // What was due at 1000 is due 300 ms after the stall.
    expect(time.onClock(1000)).toBe(3300);
    expect(time.advance(3300, 1000)).toBe(0);
    expect(time.now).toBe(1000);
  });

  it("several stalls add up", () => {
    const time = new ProtocolTime(0, OPTIONS);
    time.advance(1500, 500);
    time.advance(3500, 500);
    expect(time.onClock(500)).toBe(3800);
  });

  it("there is no stall without a timer", () => {
    const time = new ProtocolTime(0, OPTIONS);
    expect(time.advance(1_000_000, Number.POSITIVE_INFINITY)).toBe(0);
    expect(time.now).toBe(1_000_000);
  });

  it("protocol time never goes back, even if the clock does", async () => {
    const property = fc.property(
      fc.array(fc.tuple(fc.double({ min: 0, max: 1e4, noNaN: true }), fc.double({ min: 0, max: 1e4, noNaN: true }))),
      (steps) => {
        const time = new ProtocolTime(0, OPTIONS);
        for (const [clock, due] of steps) {
          const before = time.now;
          time.advance(clock, due);
          expect(time.now).toBeGreaterThanOrEqual(before);
        }
      },
    );
    await fc.assert(property);
  });

  it("protocol time reaches a timer when the clock does, in spite of rounding", async () => {
    const ms = fc.double({ min: 0, max: 1e9, noNaN: true });
    const property = fc.property(ms, fc.double({ min: 0, max: 1000, noNaN: true }), (stall, due) => {
      const time = new ProtocolTime(0, OPTIONS);
      time.advance(due + stall, due);
      time.advance(time.onClock(due), due);
      expect(time.now).toBeGreaterThanOrEqual(due);
    });
    await fc.assert(property);
  });
});
