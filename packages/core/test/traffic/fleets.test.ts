/** A few rows of `npm run bench -- choice`, shortened, and with the seed 1. */
import { expect, it } from "vitest";
import { limitsOf, measure, rowOf } from "../support/fleet/rows.ts";

function missedLimits(name: string, clients: number, seconds: number) {
  const whole = rowOf(name, clients);
  const row = { ...whole, fleet: { ...whole.fleet, seconds } };
  const measurement = measure(row, 1);
  return limitsOf(row, measurement)
    .filter(({ isMet }) => !isMet)
    .map((limit) => ({ ...limit, measured: measurement.own[limit.figure] }));
}

it.for(["one 10x slower", "one hangs"])(
  "50 clients do about as well as with the best reference in the fleet %j",
  (name) => {
    expect(missedLimits(name, 50, 25)).toEqual([]);
  },
);

it("two of three instances that respond at once with a wrong success attract no calls of new clients", () => {
  expect(missedLimits("hole: 2 of 3, from the start", 50, 30)).toEqual([]);
});

it("a slow canary with a weight of its own keeps its share of the calls of 50 clients", () => {
  expect(missedLimits("canary of 5%, 10x slower", 50, 25)).toEqual([]);
});
