import { RESPONSE_MS } from "./record-times.js";

export type RequestKind = "read" | "write";

/**
 * Measures the latency and the outages of the registry, as this node sees them. A node that is about to be removed
 * (accused) is assumed to fare no better, and gets that much more time to show in the record that it runs.
 */
export class RegistryHealth {
  /**
   * When the last successful request to the registry was sent. If this node has reached the registry for a while and
   * seen no repetition of an accusation, the accusation is abandoned.
   */
  askedAt = -Infinity;
  /**
   * For how long the registry has failed in all, in milliseconds: the sum of the times from a response to the next one,
   * if a request has failed in between. What is added during an accusation delays the removal of the accused nodes.
   */
  failedMs = 0;
  #isFailing = false;
  #respondedAt: number | undefined;
  #recoveredAt = -Infinity;
  /** The durations of the last two reads and the last two writes, each with the latest first. */
  #tookMs: Record<RequestKind, readonly [number, number]> = { read: [0, 0], write: [0, 0] };

  /**
   * When the last outage of the registry ended. Infinite after a failure, until the next response. Accused nodes are
   * removed only some time after it, so that they can object.
   */
  get worksSince(): number {
    return this.#isFailing ? Infinity : this.#recoveredAt;
  }

  /**
   * The latency of the registry: the duration of the last read or the last write, whichever took longer. In
   * milliseconds. With a slow registry, accused nodes get more time to object.
   */
  get latencyMs(): number {
    return Math.max(this.#tookMs.read[0], this.#tookMs.write[0]);
  }

  /**
   * The latency of the registry without outliers: like {@link latencyMs}, but a single slow request does not count. It
   * sets how often an accusation is written again.
   */
  get usualLatencyMs(): number {
    return Math.max(Math.min(...this.#tookMs.read), Math.min(...this.#tookMs.write));
  }

  succeeded(kind: RequestKind, sentAt: number, now: number): void {
    const gapMs = this.#isFailing ? now - (this.#respondedAt ?? now) : 0;
    this.failedMs += gapMs;
    // Count the gap as an outage only if it was longer than `RESPONSE_MS`. A shorter one is a single failure.
    if (gapMs > RESPONSE_MS) this.#recoveredAt = now;
    this.#isFailing = false;
    this.#respondedAt = now;
    this.askedAt = Math.max(this.askedAt, sentAt);
    this.#tookMs[kind] = [now - sentAt, this.#tookMs[kind][0]];
  }

  failed(sentAt: number): void {
    this.#isFailing ||= sentAt >= this.askedAt;
    this.#respondedAt ??= sentAt;
  }

  /** Forgets the measured latencies when all is settled, so that the next incident begins without those of this one. */
  rest(): void {
    this.#tookMs = { read: [0, 0], write: [0, 0] };
  }
}
