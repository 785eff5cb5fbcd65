import { RESPONSE_MS } from "./record-times.js";

export type RequestKind = "read" | "write";

/** How well the registry works for this node. An accused node is assumed to fare no better. */
export class RegistryHealth {
  /** When the last successful request was sent. */
  askedAt = -Infinity;
  /** The sum of the times from a response to the next one, if a request has failed in between. In milliseconds. */
  failedMs = 0;
  #isFailing = false;
  #respondedAt: number | undefined;
  #recoveredAt = -Infinity;
  /** The last request first. */
  #tookMs: Record<RequestKind, readonly [number, number]> = { read: [0, 0], write: [0, 0] };

  /** When the last outage ended. Infinite after a failure, until the next response. */
  get worksSince(): number {
    return this.#isFailing ? Infinity : this.#recoveredAt;
  }

  /** How long the last read or the last write took, in milliseconds. */
  get latencyMs(): number {
    return Math.max(this.#tookMs.read[0], this.#tookMs.write[0]);
  }

  /** The same, but a single slow request does not count. */
  get usualLatencyMs(): number {
    return Math.max(Math.min(...this.#tookMs.read), Math.min(...this.#tookMs.write));
  }

  succeeded(kind: RequestKind, sentAt: number, now: number): void {
    const gapMs = this.#isFailing ? now - (this.#respondedAt ?? now) : 0;
    this.failedMs += gapMs;
    // A shorter time without a response is a single failure, and no outage.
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

  /** The next incident begins without the measurements of this one. */
  rest(): void {
    this.#tookMs = { read: [0, 0], write: [0, 0] };
  }
}
