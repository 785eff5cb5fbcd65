import type { Clock, Timer } from "@rollcall/core";

/** How long the timeline delays its output, in milliseconds. Too short for a reader to notice. */
export const TIMELINE_PACE = Object.freeze({
  /** For events of the same moment that another process reports later on a busy machine. */
  settleMs: 40,
  /** To print nearly simultaneous events together. */
  batchMs: 60,
});

/**
 * Puts the events of several processes in chronological order. It holds each event for a short time, because reports of
 * the same moment arrive at different times. An event that arrives even later is printed out of order.
 */
export class Timeline<T extends { readonly at: number }> {
  readonly #clock: Clock;
  readonly #print: (entries: readonly T[]) => void;
  #held: T[] = [];
  #timer: Timer | undefined;

  /**
   * @param clock the clock of the entries' timestamps
   * @param print receives one or more entries, in order
   */
  constructor(clock: Clock, print: (entries: readonly T[]) => void) {
    this.#clock = clock;
    this.#print = print;
  }

  add(entry: T): void {
    this.#held.push(entry);
    const { settleMs, batchMs } = TIMELINE_PACE;
    this.#timer ??= this.#clock.schedule(settleMs + batchMs, () => this.#printSettled());
  }

  /** Prints all held events now. */
  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#printUntil(Number.POSITIVE_INFINITY);
  }

  #printSettled(): void {
    const { settleMs, batchMs } = TIMELINE_PACE;
    this.#printUntil(this.#clock.now() - settleMs);
    this.#timer = this.#held.length > 0 ? this.#clock.schedule(batchMs, () => this.#printSettled()) : undefined;
  }

  #printUntil(time: number): void {
    const ordered = this.#held.sort((a, b) => a.at - b.at);
    const settled = ordered.filter(({ at }) => at <= time);
    this.#held = ordered.slice(settled.length);
    if (settled.length > 0) this.#print(settled);
  }
}
