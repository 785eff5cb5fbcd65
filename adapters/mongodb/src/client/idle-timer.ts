import { systemClock } from "@rollcall/core";
import { idleTimeout, untraced } from "@rollcall/core/adapter";

/** In milliseconds. */
const IDLE_MS = 6_000;

/**
 * Says when to close an unused client, because an open one keeps the process alive. While a lease is held or an instance is
 * registered, it waits long enough for the next renewal, so that the renewal needs no new connection.
 */
export class IdleTimer {
  readonly #onIdle: () => void;
  readonly #renewalMs: number;
  /** The times by which the renewals come, earliest first. A holder that has lost its lease just stops renewing. */
  readonly #renewals = new Map<string, number>();
  #inFlight = 0;
  #isStopped = false;
  #timer: NodeJS.Timeout | undefined;

  /** @param ttlMs of the leases or registrations that are renewed on the client */
  constructor(onIdle: () => void, ttlMs: number | undefined) {
    this.#onIdle = onIdle;
    this.#renewalMs = idleTimeout(IDLE_MS, ttlMs);
  }

  requestBegins(): void {
    this.#inFlight++;
    this.#restart();
  }

  requestEnds(): void {
    this.#inFlight--;
    this.#restart();
  }

  expectRenewal(id: string, isExpected: boolean): void {
    this.#renewals.delete(id);
    if (isExpected) this.#renewals.set(id, systemClock.now() + this.#renewalMs);
    this.#restart();
  }

  stop(): void {
    this.#isStopped = true;
    this.#restart();
  }

  #restart(): void {
    clearTimeout(this.#timer);
    if (this.#inFlight > 0 || this.#isStopped) return;
    for (const [id, by] of this.#renewals) {
      if (by > systemClock.now()) break;
      this.#renewals.delete(id);
    }
    const idleMs = this.#renewals.size > 0 ? this.#renewalMs : IDLE_MS;
    this.#timer = untraced(() => setTimeout(this.#onIdle, idleMs).unref());
  }
}
