/** What several fleets have in common. A percentage at the end of a fleet's name is the part of the capacity that its calls use. */
import type { Random } from "@rollcall/core";

export const FEW_CLIENTS = [1, 50];

/** Instances at which no call waits. */
export const ROOMY = { slots: 400, callsPerSecond: 500, clients: FEW_CLIENTS };

export const isFirst = (instance: number) => instance === 0;

export const slowFirst = (factor: number) => (instance: number) => (instance === 0 ? factor : 1);

/** One call in twenty stays open for up to 30 s. */
export const longPolls = (random: Random) => (random() < 0.05 ? 30_000 * random() : undefined);

/** When a process wakes that pauses for the last `pauseMs` of every 10 s. `phaseMs` makes its pauses earlier. */
export function afterPause(now: number, pauseMs: number, phaseMs = 0): number {
  const leftMs = 10_000 - ((now + phaseMs) % 10_000);
  return leftMs < pauseMs ? now + leftMs : now;
}
