import type { Fleet } from "./fleet.ts";

/** What the clients of a fleet have seen. */
export interface Figures {
  /** Of all calls, including those that have failed or timed out. */
  readonly p99Ms: number;
  /** In per cent. */
  readonly failed: number;
  /** The watched calls, in per cent. */
  readonly share: number;
  /** From the recovery of the watched instance until it has most of its share again. 0 if the fleet has no recovery. */
  readonly recoverySeconds: number;
}

const WINDOW_MS = 2_000;
/** An instance is back when it gets this part of its share in one window. */
const RECOVERED = 0.8;

/** Counts the calls of one run. */
export class Tally {
  readonly #times: number[] = [];
  readonly #windows = new Map<number, { calls: number; watched: number }>();
  #watched = 0;
  #failed = 0;

  began(now: number, isWatched: boolean): void {
    const startsAt = now - (now % WINDOW_MS);
    const window = this.#windows.get(startsAt) ?? { calls: 0, watched: 0 };
    this.#windows.set(startsAt, window);
    window.calls++;
    window.watched += Number(isWatched);
    this.#watched += Number(isWatched);
  }

  ended(ms: number, hasFailed: boolean): void {
    this.#times.push(ms);
    this.#failed += Number(hasFailed);
  }

  /** All calls must have ended. */
  figures(fleet: Fleet): Figures {
    const sorted = Float64Array.from(this.#times).sort();
    return {
      p99Ms: sorted[Math.floor(0.99 * sorted.length)] ?? Number.NaN,
      failed: (100 * this.#failed) / sorted.length,
      share: (100 * this.#watched) / sorted.length,
      recoverySeconds: this.#recoveryMs(fleet) / 1_000,
    };
  }

  #recoveryMs({ instances, recoversAtMs }: Fleet): number {
    if (recoversAtMs === undefined) return 0;
    for (const [startsAt, { calls, watched }] of this.#windows) {
      const isBack = startsAt >= recoversAtMs && watched / calls >= RECOVERED / instances;
      if (isBack) return startsAt + WINDOW_MS - recoversAtMs;
    }
    return Infinity;
  }
}
