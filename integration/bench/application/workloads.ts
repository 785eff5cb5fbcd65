import { randomInt } from "node:crypto";
import type { Action } from "./shop.ts";

export interface Request {
  readonly action: Action;
  readonly account: number;
}

/** Chooses the next request. */
export type Workload = () => Request;

/** As in YCSB. */
const ZIPF_EXPONENT = 0.99;
const WRITES: readonly Action[] = ["add", "add", "addOnce", "post", "remind"];

/** Half of the requests read, and the others write values. Accounts follow Zipf's law. */
export function plainWorkload(accounts: number): Workload {
  let total = 0;
  const cumulative = Float64Array.from({ length: accounts }, (_, rank) => {
    total += (rank + 1) ** -ZIPF_EXPONENT;
    return total;
  });
  return () => ({
    action: Math.random() < 0.5 ? "read" : "add",
    account: firstAtLeast(cumulative, Math.random() * total),
  });
}

/** Half of the requests read, and the others write values. All accounts are equally likely. */
export function evenWorkload(accounts: number): Workload {
  return () => ({ action: Math.random() < 0.5 ? "read" : "add", account: randomInt(accounts) });
}

/** Half of the requests read, and the others write values, receipts, lists and alarms. More accounts run than with Zipf's law. */
export function richWorkload(accounts: number): Workload {
  return () => ({
    action: WRITES[randomInt(2 * WRITES.length)] ?? "read",
    account: Math.floor(accounts * Math.random() ** 3),
  });
}

function firstAtLeast(sorted: Float64Array, wanted: number): number {
  let [low, high] = [0, sorted.length - 1];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((sorted[middle] as number) < wanted) low = middle + 1;
    else high = middle;
  }
  return low;
}
