export interface ProtocolTimeOptions {
  /** Delay of a timer, in milliseconds, above which the process has stalled. */
  readonly stallThresholdMs: number;
  /** How long protocol time stands still after a stall, in milliseconds. */
  readonly listenMs: number;
}

/** The pace is a moving average over about this time, in milliseconds. */
const PACE_MS = 5_000;

/**
 * The time during which this process could receive messages. While its event loop is blocked or the process is
 * stopped, answers wait unread in its sockets. That time must not count against other members, so protocol time
 * stands still during a stall. Timers run before sockets are read, so it also stands still for `listenMs` afterwards.
 * That postpones each timer at most twice. If stalls follow each other closely, the timer would otherwise never run.
 */
export class ProtocolTime {
  readonly #options: ProtocolTimeOptions;
  #now: number;
  #clockNow: number;
  #stalledMs = 0;
  #pace = 1;
  /** The protocol time of the last timer that has waited for the sockets, and how often it has. */
  #postponed = { dueAt: Number.NEGATIVE_INFINITY, times: 0 };

  constructor(now: number, options: ProtocolTimeOptions) {
    this.#now = this.#clockNow = now;
    this.#options = options;
  }

  get now(): number {
    return this.#now;
  }

  /** The time of the clock, which goes on during a stall. */
  get clockNow(): number {
    return this.#clockNow;
  }

  /** How fast protocol time has run recently, as a share of the time of the clock. */
  get pace(): number {
    return this.#pace;
  }

  /**
   * Advances to `clockNow`.
   *
   * @param dueAt the protocol time at which the caller should have called
   * @returns the duration of a stall in milliseconds, or 0
   */
  advance(clockNow: number, dueAt: number): number {
    const before = this.#now;
    const passedMs = Math.max(0, clockNow - this.#clockNow);
    this.#clockNow = clockNow;
    const lateMs = clockNow - this.onClock(dueAt);
    const stalled = lateMs > this.#options.stallThresholdMs;
    if (stalled && dueAt > this.#postponed.dueAt) this.#postponed = { dueAt, times: 0 };
    const listens = stalled && ++this.#postponed.times <= 2;
    if (stalled) this.#stalledMs += lateMs + (listens ? this.#options.listenMs : 0);
    this.#now = Math.max(this.#now, clockNow - this.#stalledMs);
    // Otherwise a rounding error could make the caller wake this node at the same time for ever.
    if (!listens && lateMs >= 0) this.#now = Math.max(this.#now, dueAt);
    this.#pace = (this.#pace * PACE_MS + (this.#now - before)) / (PACE_MS + passedMs);
    return stalled ? lateMs : 0;
  }

  /** Converts protocol time to the time of the clock. */
  onClock(protocolTime: number): number {
    return protocolTime + this.#stalledMs;
  }
}
