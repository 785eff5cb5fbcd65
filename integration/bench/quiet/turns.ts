import { setTimeout as sleep } from "node:timers/promises";
import type { Rounds } from "../lib/rounds.ts";
import { mean, median, percentile } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";

export interface Pace {
  readonly calls: number;
  /** From the beginning of one call to that of the next. With 0, the calls follow each other at once. */
  readonly everyMs: number;
}

/** One turn of a candidate. */
export const TURN: Pace = { calls: 10, everyMs: 20 };

/** Makes one call at a time. @returns the time of each, in microseconds */
export async function timeCalls({ calls, everyMs }: Pace, call: (at: number) => Promise<unknown>): Promise<number[]> {
  const times: number[] = [];
  let begunAt = performance.now();
  for (let at = 0; at < calls; at++) {
    if (everyMs > 0) await sleep(Math.max(begunAt + everyMs - performance.now(), 1));
    begunAt = performance.now();
    await call(at);
    times.push(1_000 * (performance.now() - begunAt));
  }
  return times;
}

/** Prints the times of all turns. @returns the printed figures, as functions of a candidate's name */
export function printTimes(title: string, turns: Rounds<number[]>) {
  const of = (figure: (times: number[]) => number) => (name: string) => figure(turns.rows(name).flat());
  const figures = { median: of(median), mean: of(mean), p99: of((times) => percentile(times, 0.99)) };
  turns.print(`${title}, µs`, figures);
  return figures;
}

/** Prints the speeds of Rollcall and of the floor, as multiples of a peer's. */
export function compare(what: string, timeOf: (name: string) => number, peer: string, least: number): void {
  verdicts.atLeast(`${what}, against ${peer}`, timeOf(peer) / timeOf("Rollcall"), least, "×");
  verdicts.report("the floor", timeOf(peer) / timeOf("floor"), "×");
}
