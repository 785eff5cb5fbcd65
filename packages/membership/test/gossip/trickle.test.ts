import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Trickle, type TrickleOptions } from "../../src/gossip/trickle.js";
import { RUNS } from "../support/arbitraries.js";

const OPTIONS: TrickleOptions = { minIntervalMs: 50, intervalMs: 1_000, jitter: 0 };

/** Runs rounds when they are due and returns the pauses before them. */
function pauses(trickle: Trickle, from: number, count: number): number[] {
  const result: number[] = [];
  let now = from;
  for (let round = 0; round < count; round++) {
    result.push(trickle.nextAt - now);
    now = trickle.nextAt;
    trickle.advance(now);
  }
  return result;
}

describe("a trickle timer", () => {
  it("a trickle timer keeps the interval at rest while nothing changes", () => {
    expect(pauses(new Trickle(OPTIONS, () => 0.5, 0), 0, 4)).toEqual([1_000, 1_000, 1_000, 1_000]);
  });

  it("a trickle timer starts with the shortest interval after a change and doubles it (RFC 6206 section 4.2)", () => {
    const trickle = new Trickle(OPTIONS, () => 0.5, 0);
    trickle.reset(300);
    expect(pauses(trickle, 300, 8)).toEqual([50, 100, 200, 400, 800, 1_000, 1_000, 1_000]);
  });

  it("a trickle timer counts the shortest interval from the last change", () => {
    const trickle = new Trickle(OPTIONS, () => 0.5, 0);
    trickle.reset(0);
    trickle.reset(40);
    expect(trickle.nextAt).toBe(90);
    trickle.advance(90);
    trickle.reset(100);
    expect(pauses(trickle, 100, 3)).toEqual([50, 100, 200]);
  });

  it("a trickle timer that waits for calm waits for twice the pause between the last changes", () => {
    const trickle = new Trickle({ ...OPTIONS, waitsForCalm: true }, () => 0.5, 0);
    trickle.reset(100);
    trickle.reset(220);
    expect(trickle.nextAt).toBe(460);
    trickle.reset(900);
    expect(trickle.nextAt).toBe(950);
  });

  it("a trickle timer delays no round beyond the interval at rest, however long changes continue", () => {
    const trickle = new Trickle(OPTIONS, () => 0.5, 0);
    trickle.advance(0);
    for (let now = 0; now < 1_000; now += 20) trickle.reset(now);
    expect(trickle.nextAt).toBe(1_000);
  });

  it("a trickle timer varies each interval by the jitter, up and down", async () => {
    const property = fc.property(fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }), (random) => {
      const trickle = new Trickle({ ...OPTIONS, jitter: 0.2 }, () => random, 0);
      expect(trickle.nextAt).toBeCloseTo(800 + 400 * random, 6);
      trickle.reset(0);
      expect(trickle.nextAt).toBeCloseTo(40 + 20 * random, 6);
    });
    await fc.assert(property, RUNS);
  });

  it("the next round of a trickle timer is always in the future and within the interval at rest", async () => {
    const steps = fc.array(fc.constantFrom("reset", "advance", "wait"), { maxLength: 50 });
    const property = fc.property(
      steps,
      fc.iterator(fc.integer({ min: 0, max: 999 }), { minLength: Infinity }),
      (kinds, randoms) => {
        let now = 0;
        const trickle = new Trickle({ ...OPTIONS, jitter: 0.2 }, () => Number(randoms.next().value) / 1_000, now);
        for (const kind of kinds) {
          if (kind === "wait") now = Math.min(trickle.nextAt, now + 30);
          else if (kind === "reset") trickle.reset(now);
          else trickle.advance(now);
          expect(trickle.nextAt).toBeGreaterThanOrEqual(now);
          expect(trickle.nextAt).toBeLessThanOrEqual(now + 1_200);
        }
      },
    );
    await fc.assert(property, RUNS);
  });
});
