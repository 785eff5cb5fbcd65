import type { SwimOptions } from "@rollcall/swim";
import { type SideTimes, sideTimes } from "../sides/side-times.js";

/**
 * The times by which the record keeps the sides apart, in milliseconds. The comments give them for a backend's defaults.
 * `one-instance.ts` has the inequality that they have to satisfy.
 */
export interface RecordTimes extends SideTimes {
  /** How long a node that misses a member goes on before its first confirmation: 1.5 s. */
  readonly graceMs: number;
  /** How long a confirmation lasts, from when its request was sent: 4 s. */
  readonly confirmedMs: number;
  /** For how long after a member went missing a record without any accusation confirms a node: 3.6 s. */
  readonly undisputedMs: number;
  /** From the end of its confirmations until a node has stopped its instances, with a margin: 2.5 s. */
  readonly stoppedMs: number;
  /** How long a silent member is missing before it is removed: 8.8 s. After a blackout of 8 s, it has to reconnect. */
  readonly patienceMs: number;
  /** How long a roll call takes until its result is reported: 0.56 s. */
  readonly rollCallMs: number;
}

export function recordTimes(options: SwimOptions, leastPatienceMs = 0): RecordTimes {
  const sides = sideTimes(options);
  const { holdMs, noticeMs, stopMs } = sides;
  return {
    ...sides,
    graceMs: holdMs - stopMs,
    holdMs: stopMs,
    confirmedMs: noticeMs,
    undisputedMs: 0.9 * noticeMs,
    stoppedMs: 2.5 * stopMs,
    patienceMs: Math.max(2.2 * noticeMs, leastPatienceMs),
    rollCallMs: options.probeIntervalMs + 60,
  };
}
