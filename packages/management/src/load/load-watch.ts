import type { Logger } from "@rollcall/cluster";
import { type Clock, systemClock } from "@rollcall/core";
import { BLOCKS_MS, isHeapFull, isStrained, SLOW_MS } from "../findings/strain.js";
import type { LoadFigures } from "../reports.js";
import { ProcessLoad } from "./process-load.js";

/** The least time between two checks, in milliseconds. */
const CHECK_MS = 2_000;
const WARN_EVERY_MS = 600_000;

/** Knows the recent load of a node before the first request for it. It works only when the process is awake anyway. */
export class LoadWatch {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #onStrain: (load: LoadFigures) => void;
  /** Undefined in a simulation, which must not depend on the machine. */
  readonly #process: ProcessLoad | undefined;
  /** Oldest first. */
  #blocks: { readonly endedAt: number; readonly ms: number }[] = [];
  #warnedAt = -Infinity;
  #checkedAt = -Infinity;

  /** @param onStrain called every few seconds while the load is a problem */
  constructor(clock: Clock, logger: Logger, onStrain: (load: LoadFigures) => void) {
    this.#logger = logger;
    this.#clock = clock;
    this.#onStrain = onStrain;
    this.#process = clock === systemClock ? new ProcessLoad(() => this.wokeUp(0)) : undefined;
  }

  wokeUp(lateMs: number): void {
    const now = this.#clock.now();
    // One block delays several timers, and counts once.
    const ms = Math.min(lateMs, now - (this.#blocks.at(-1)?.endedAt ?? -Infinity));
    if (ms >= SLOW_MS) this.#blocks.push({ endedAt: now, ms });
    if (now < this.#checkedAt + CHECK_MS) return;
    this.#checkedAt = now;
    const load = this.read();
    if (isStrained(load)) this.#onStrain(load);
    if (!isHeapFull(load) || now < this.#warnedAt + WARN_EVERY_MS) return;
    this.#warnedAt = now;
    this.#logger.warn(
      { ...load.heap },
      "the heap of this process is nearly full. Look for a leak, or raise --max-old-space-size",
    );
  }

  read(): LoadFigures {
    const now = this.#clock.now();
    this.#blocks = this.#blocks.filter(({ endedAt }) => endedAt > now - BLOCKS_MS);
    const times = this.#blocks.map(({ ms }) => Math.round(ms));
    const blocks = {
      count: times.length,
      totalMs: times.reduce((sum, ms) => sum + ms, 0),
      maxMs: Math.max(0, ...times),
    };
    return { blocks, ...this.#process?.read() };
  }

  stop(): void {
    this.#process?.stop();
  }
}
