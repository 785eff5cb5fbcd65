/**
 * The most requests that one queue has in flight to the store: before the store has shown that it works on several at
 * once, and afterwards.
 */
const LIMIT = { first: 2, most: 4 };
/**
 * The time that the database may need for one record of a request, in milliseconds. Only a latency beyond that work is
 * put down to the distance of the store, and lets requests overlap.
 */
const ENTRY_MS = 1;
/**
 * A request that takes so many times the usual latency is late, and shows that the store is congested. Fewer requests
 * may overlap then.
 */
const LATE = 1.5;
/**
 * After a late request, the limit on the requests in flight does not grow for so many times that request's duration, so
 * that a congested store can recover.
 */
const REST = 8;

export interface WindowedRequest {
  readonly sentAt: number;
  readonly entries: number;
  /** Whether no other request was in flight when this one began. Its duration then shows the latency of the store. */
  readonly isFirst: boolean;
}

/**
 * The congestion window of one queue: decides when a request may begin beside those in flight.
 *
 * A distant store responds to several requests as fast as to one, so a call should not wait for the request of another
 * key. A busy store responds to them later, and does less work if they are batched. So requests overlap only while the
 * latency is longer than the estimated work for their entries (`ENTRY_MS`), and none of them is late.
 */
export class RequestWindow {
  /**
   * The number of entries (loads, writes or locks) in all requests that are in flight. It measures the work that the
   * store has at present.
   */
  entries = 0;
  /** The requests in flight, oldest first. */
  readonly #open: WindowedRequest[] = [];
  /**
   * The usual latency of the store: the duration of the last request that had none ahead of it, or of a much faster one
   * since. It decides whether overlapping pays, and when a request is late.
   */
  #latencyMs: number | undefined;
  readonly #most: number;
  #limit = LIMIT.first;
  #endedAt = -Infinity;
  #restUntil = -Infinity;

  constructor(most = LIMIT.most) {
    this.#most = most;
  }

  get requests(): number {
    return this.#open.length;
  }

  /**
   * From when a request with so many records may be sent beside those in flight. Infinite if another request has to end
   * first.
   */
  opensAt(entries: number, now: number): number {
    const [oldest, newest] = [this.#open[0], this.#open.at(-1)];
    if (oldest === undefined || newest === undefined) return now;
    const free = this.#limit - this.requests;
    const workMs = ENTRY_MS * (this.entries + entries);
    const latencyMs = this.#latencyMs;
    if (free <= 0) return Infinity;
    if (latencyMs === undefined) return oldest.sentAt + workMs;
    if (latencyMs <= workMs || now > oldest.sentAt + LATE * latencyMs) return Infinity;
    // Spread the further requests evenly over the time until the oldest one should end. If they were all sent at once,
    // later calls would wait for a whole round trip.
    return this.requests === 1 ? now : newest.sentAt + (oldest.sentAt + latencyMs - newest.sentAt) / (free + 1);
  }

  /**
   * Counts a request that was just sent as in flight. The caller has to pass the result to {@link ended} when it ends.
   */
  sent(entries: number, now: number): WindowedRequest {
    const request = { sentAt: now, entries, isFirst: this.requests === 0 };
    this.#open.push(request);
    this.entries += entries;
    return request;
  }

  ended(request: WindowedRequest, now: number): void {
    const ms = now - request.sentAt;
    if (request.isFirst || ms < (this.#latencyMs ?? Infinity) / LATE) this.#latencyMs = ms;
    if (ms > LATE * (this.#latencyMs ?? ms)) {
      this.#limit = Math.max(1, this.#limit - 1);
      this.#restUntil = now + REST * ms;
    } else if (now >= this.#restUntil) {
      // Two responses in short succession show that the store has worked on both requests at once, so more requests may
      // overlap.
      const wasParallel = !request.isFirst && now - this.#endedAt <= ms / 2;
      this.#limit = wasParallel ? this.#most : Math.max(this.#limit, LIMIT.first);
    }
    this.#endedAt = now;
    this.#open.splice(this.#open.indexOf(request), 1);
    this.entries -= request.entries;
  }
}
