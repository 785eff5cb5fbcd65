import type { Clock } from "@rollcall/core";
import { abortable, DeadlineTimer, detached } from "@rollcall/core/internal";

/** A few requests may follow each other at once. After them, one is sent in each interval, in milliseconds. */
const RATE = { burst: 4, intervalMs: 250 };
/** A request without a response does not hold up the next one for longer than this, in milliseconds. */
const OVERTAKE_MS = 1_000;
const MAX_OPEN = 6;
const TIMEOUT_MS = 15_000;

/** A request to the database that handshakes share. Strangers can cause it, so its rate is limited. */
export class SharedRequest {
  readonly #clock: Clock;
  readonly #send: (signal: AbortSignal) => Promise<void>;
  readonly #onError: (error: unknown) => void;
  readonly #timer: DeadlineTimer;
  readonly #open = new Set<AbortController>();
  /** The callers that no response has served yet. */
  readonly #callers = new Set<(hasSucceeded: boolean) => void>();
  #isWanted = false;
  #allowedAt = -Infinity;
  #busyUntil = -Infinity;
  #isStopped = false;

  constructor(clock: Clock, send: (signal: AbortSignal) => Promise<void>, onError: (error: unknown) => void) {
    this.#clock = clock;
    this.#send = send;
    this.#onError = onError;
    this.#timer = new DeadlineTimer(clock, () => this.#proceed());
  }

  /** Resolves with whether a request that was sent after this call has succeeded in time. */
  next(withinMs: number): Promise<boolean> {
    if (this.#isStopped) return Promise.resolve(false);
    return new Promise((resolve) => {
      const timer = this.#clock.schedule(withinMs, () => serve(false));
      const serve = (hasSucceeded: boolean) => {
        timer.cancel();
        this.#callers.delete(serve);
        resolve(hasSucceeded);
      };
      this.#callers.add(serve);
      this.#isWanted = true;
      this.#proceed();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.stop();
    for (const request of this.#open) request.abort();
    for (const serve of this.#callers) serve(false);
  }

  #proceed(): void {
    if (!this.#isWanted || this.#isStopped || this.#open.size >= MAX_OPEN) return;
    const now = this.#clock.now();
    const dueAt = Math.max(this.#allowedAt, this.#busyUntil);
    if (now < dueAt) this.#timer.ringAt(dueAt);
    else void detached(() => this.#request(now));
  }

  async #request(now: number): Promise<void> {
    const callers = [...this.#callers];
    const request = new AbortController();
    const { signal } = request;
    this.#isWanted = false;
    this.#allowedAt = Math.max(this.#allowedAt, now - (RATE.burst - 1) * RATE.intervalMs) + RATE.intervalMs;
    this.#busyUntil = now + OVERTAKE_MS;
    this.#open.add(request);
    const timer = this.#clock.schedule(TIMEOUT_MS, () => request.abort(new Error("the database did not respond")));
    let hasSucceeded = true;
    try {
      await abortable(this.#send(signal), signal);
    } catch (error) {
      hasSucceeded = false;
      if (!this.#isStopped) this.#onError(error);
    }
    timer.cancel();
    this.#open.delete(request);
    this.#busyUntil = -Infinity;
    for (const serve of callers) serve(hasSucceeded);
    this.#proceed();
  }
}
