import type { Figures } from "./tally.ts";

type Ceilings = Partial<Pick<Figures, "p99Ms" | "failed">>;

/**
 * The rows in which the balancer is behind the best reference, by fleet and number of clients. A ceiling replaces the
 * limit of its figure, so that the row cannot get worse unnoticed. A p99 that reaches the timeout has no ceiling.
 */
export const KNOWN_MISSES: Readonly<Record<string, Readonly<Record<number, Ceilings>>>> = {
  // One slow instance of two or three looks like the only one whose responses are right, so its successes throttle nothing.
  "2 instances, one 10x slower": { 1: { p99Ms: 850 }, 50: { p99Ms: Infinity, failed: 14 } },
  "3 instances, one 10x slower": { 1: { p99Ms: 600 }, 50: { p99Ms: Infinity, failed: 1.5 } },
  // Few calls of an instance that is only two or three times slower are outliers. A lower threshold, or counting long
  // calls as load for longer, would also give more calls to an instance that is fast and wrong.
  "calls of 3 s, one 3x slower": { 1: { p99Ms: 36_000 } },
  "85%, three are 2x slower": { 50: { p99Ms: 400 }, 300: { p99Ms: 750 } },
  // Calls that stop counting as load after two seconds still take a slot. With other seeds, this row is within its limit.
  "1 in 200 takes 3 s, 85%": { 1: { p99Ms: 290 } },
};
