import type { Clock } from "@rollcall/core";
import { DeadlineTimer, detached } from "@rollcall/core/internal";

/**
 * The least time without a response after which a request counts as late, and a small test request (a probe) checks
 * whether the store responds. A probe gets at least as long. In milliseconds.
 */
const LATE_MS = 750;
/**
 * The least time that late requests still get after a probe has succeeded, before they count as lost. At the end of a
 * stall, all responses arrive together. In milliseconds.
 */
const GRACE_MS = 100;
/**
 * How long a slow response of the store is remembered, in milliseconds. Meanwhile requests get twice its duration
 * before they count as late.
 */
const SLOW_FOR_MS = 5_000;

export interface OpenRequest {
  readonly sentAt: number;
  readonly lateAt: number;
  /**
   * Whether the request is too small for its size to explain a delay. If it is late, that is a sign that requests get
   * lost.
   */
  readonly isSmall: () => boolean;
  readonly onLost: () => void;
}

/**
 * Finds out that a request to the store was lost, as in a failover, without waiting for its timeout. While a request is
 * late, one small test request (a probe) at a time checks whether the store responds. The late request counts as lost
 * if a probe succeeds before it, and a probe or a small request has also gone without a response since it was sent.
 * Without that second sign, the request may just be large and slow.
 *
 * The node sends a lost request once more, and the store applies each write at most once.
 *
 * If the response to a commit is lost, the call waits. The node reads the record to find out whether the write was
 * applied. This needs the store's optional method `read`. With a store that lacks `read`, the call fails with
 * `NOT_CONFIRMED` if the write was applied.
 */
export class LostRequests {
  readonly #clock: Clock;
  readonly #probe: (signal: AbortSignal) => Promise<unknown>;
  /**
   * The requests in flight. An array, because the internal tables that a `Set` leaves behind in V8 would keep ended
   * requests in memory until a full garbage collection.
   */
  #open: OpenRequest[] = [];
  readonly #next: DeadlineTimer;
  readonly #grace: DeadlineTimer;
  #probing: AbortController | undefined;
  /**
   * When the last successful probe (a small test request) was sent. A request that was already late then has been
   * overtaken by the probe, and so may be lost.
   */
  #probedAt = -Infinity;
  /**
   * When the store was last found to leave a probe or a small request without a response. Only requests from before
   * this time may have met an outage, and so can count as lost and be sent again.
   */
  #silentAt = -Infinity;
  /**
   * The duration and the time of the slowest recent response, which decides when a request is late. Until its first
   * response, the store counts as slow, because the first requests open their connections.
   */
  #slowest = { ms: LATE_MS, at: Infinity };

  constructor(clock: Clock, probe: (signal: AbortSignal) => Promise<unknown>) {
    this.#clock = clock;
    this.#probe = probe;
    this.#next = new DeadlineTimer(clock, (now) => this.#review(now));
    this.#grace = new DeadlineTimer(clock, () => this.#reportLost());
  }

  /**
   * Begins to watch a request that was just sent. The caller has to call {@link ended} when the request ends. `onLost`
   * is called at most once, if the request turns out to be lost.
   */
  sent(isSmall: () => boolean, onLost: () => void): OpenRequest {
    const sentAt = this.#clock.now();
    const request = { sentAt, lateAt: sentAt + this.#patienceMs(sentAt), isSmall, onLost };
    this.#open.push(request);
    this.#next.ringBy(request.lateAt);
    return request;
  }

  ended(request: OpenRequest, hasSucceeded: boolean): void {
    const at = this.#clock.now();
    const ms = at - request.sentAt;
    this.#forget(request);
    if (hasSucceeded && this.#slowest.at === Infinity) this.#slowest = { ms: 0, at };
    if (hasSucceeded && 2 * ms > Math.max(LATE_MS, this.#slowestMs(at))) this.#slowest = { ms, at };
  }

  stop(): void {
    this.#next.stop();
    this.#grace.stop();
    this.#probing?.abort();
  }

  #forget(request: OpenRequest): void {
    this.#open = this.#open.filter((other) => other !== request);
  }

  /**
   * How long a request may take before it counts as late: longer after a slow response. This also holds for probes. On
   * a slow store, each probe would otherwise be aborted, which costs its connection.
   */
  #patienceMs(now: number): number {
    return Math.max(LATE_MS, 2 * this.#slowestMs(now));
  }

  #slowestMs(now: number): number {
    return now < this.#slowest.at + SLOW_FOR_MS ? this.#slowest.ms : 0;
  }

  #review(now: number): void {
    if (this.#probing !== undefined) this.#silentAt = now;
    this.#probing?.abort();
    this.#probing = undefined;
    const lateAt = this.#open.reduce((first, each) => Math.min(first, each.lateAt), Infinity);
    this.#next.ringAt(lateAt <= now ? now + this.#patienceMs(now) : lateAt);
    if (lateAt <= now) void detached(() => this.#sendProbe(now));
  }

  async #sendProbe(sentAt: number): Promise<void> {
    const probing = new AbortController();
    this.#probing = probing;
    try {
      await this.#probe(probing.signal);
    } catch {
      // Do not report this error, because the late requests report their own. The next review counts this probe as one
      // without a response.
      return;
    }
    if (this.#probing !== probing) return;
    const now = this.#clock.now();
    this.#probing = undefined;
    this.#probedAt = sentAt;
    this.#grace.ringAt(now + Math.max(GRACE_MS, now - sentAt));
  }

  #reportLost(): void {
    const overtaken = this.#open.filter(({ lateAt }) => lateAt <= this.#probedAt);
    if (overtaken.some(({ isSmall }) => isSmall())) this.#silentAt = this.#probedAt;
    for (const request of this.#open) {
      if (request.sentAt >= this.#silentAt) continue;
      if (request.lateAt > this.#probedAt) this.#next.ringBy(request.lateAt);
      else {
        this.#forget(request);
        request.onLost();
      }
    }
  }
}
