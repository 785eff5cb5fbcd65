import type { Delivery } from "../calls/delivery.js";
import { CallDurations } from "./call-durations.js";

/** Measuring begins when a call has waited for this share of its timeout. Other actors pay nothing for it. */
const LONG_WAIT = 0.05;
/** A call is about to time out when this share of its timeout is left, besides the time for two calls. */
const LAST_SHARE = 0.1;
/**
 * The share of its spare time that a call may be expected to wait for an overloaded actor: a new call, and a call in the
 * mailbox. The rest is for wrong estimates, the commit and the network.
 */
const NEW_SHARE = 0.5;
const KEPT_SHARE = 0.75;
/** Minimum time between two passes over the mailbox. */
const REVIEW_MS = 25;

const NONE: ReadonlySet<Delivery> = new Set();

export function hasWaitedLong({ timeoutMs = Infinity, waitsSince = Infinity }: Delivery, now: number): boolean {
  return now - waitsSince > timeoutMs * LONG_WAIT;
}

/**
 * Decides which calls an overloaded actor refuses. Otherwise the actor would always begin the call that is about to
 * time out, and no caller would get a response.
 *
 * An estimate alone refuses nothing. An actor is overloaded when the first call in its mailbox is about to time out,
 * and the last call is expected to time out, too. After a burst that fits or after a pause, the last call has enough time.
 *
 * The estimate comes from the recent durations of each method. The overload ends when the actor is idle, or has refused
 * no call for the length of a timeout. The accepted calls keep their order.
 */
export class LoadShedder {
  readonly #durations = new CallDurations();
  /** The method that is being measured, and when it began. */
  #method: string | undefined;
  #begunAt = 0;
  #reviewedAt = -Infinity;
  /** When the calls in the mailbox are expected to have ended. */
  #freeAt = 0;
  /** The longest timeout that the actor cannot meet. Calls with a longer timeout are not refused. */
  #missedMs = 0;
  /** The overload ends then, unless a further call is refused. */
  #overloadedUntil = -Infinity;

  /** A call from the mailbox begins. */
  began({ method }: Delivery, now: number): void {
    this.#method = method;
    this.#begunAt = now;
  }

  /** The actor has nothing to do, which ends an overload. @returns whether the measurements are worth keeping */
  rest(now: number): boolean {
    this.#measure(now);
    this.#missedMs = 0;
    return now < this.#overloadedUntil;
  }

  /** Whether a new call may wait in the mailbox. */
  admits(call: Delivery, now: number): boolean {
    const beginsAt = Math.max(now, this.#freeAt);
    if (now < this.#overloadedUntil && this.#refuses(call, beginsAt, now, NEW_SHARE)) return false;
    this.#freeAt = beginsAt + this.#durations.expectedMs(call.method);
    return true;
  }

  /** The actor is ready for its next call. @returns the waiting calls that it has to refuse */
  review(waiting: Iterable<Delivery>, now: number): ReadonlySet<Delivery> {
    this.#measure(now);
    if (now - this.#reviewedAt < REVIEW_MS) return NONE;
    this.#reviewedAt = now;
    if (now >= this.#overloadedUntil) this.#missedMs = 0;
    this.#detectOverload(waiting, now);
    if (this.#missedMs === 0) return NONE;
    const refused = new Set<Delivery>();
    this.#freeAt = now;
    for (const call of waiting) {
      if (this.#refuses(call, this.#freeAt, now, KEPT_SHARE)) refused.add(call);
      else this.#freeAt += this.#durations.expectedMs(call.method);
    }
    return refused;
  }

  #measure(now: number): void {
    if (this.#method !== undefined) this.#durations.add(this.#method, now - this.#begunAt);
    this.#method = undefined;
  }

  #detectOverload(waiting: Iterable<Delivery>, now: number): void {
    const [first] = waiting;
    if (first?.timeoutMs === undefined || first.timeoutMs <= this.#missedMs || first.timeoutMs === Infinity) return;
    // Run a call that has hardly waited, whatever the estimate says. Only a call that runs can correct the estimate.
    if (!hasWaitedLong(first, now)) return;
    const { method, timeoutMs } = first;
    if (this.#spareMs(first, now) > timeoutMs * LAST_SHARE + this.#durations.expectedMs(method)) return;
    let waitMs = 0;
    let isLastLate = false;
    for (const call of waiting) {
      if ((call.timeoutMs ?? Infinity) <= timeoutMs) isLastLate = waitMs > this.#spareMs(call, now);
      waitMs += this.#durations.expectedMs(call.method);
    }
    if (isLastLate && waitMs > 0) this.#missedMs = timeoutMs;
  }

  #refuses(call: Delivery, beginsAt: number, now: number, share: number): boolean {
    if ((call.timeoutMs ?? Infinity) > this.#missedMs) return false;
    if (beginsAt - now <= this.#spareMs(call, now) * share) return false;
    this.#overloadedUntil = now + this.#missedMs;
    return true;
  }

  /** How much longer a call can wait, and still end in time. */
  #spareMs({ method, timeoutMs = Infinity, waitsSince }: Delivery, now: number): number {
    return (waitsSince ?? now) + timeoutMs - now - this.#durations.expectedMs(method);
  }
}
