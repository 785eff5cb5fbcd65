import type { TurnScheduler } from "@rollcall/core/internal";
import type { Delivery } from "../calls/delivery.js";

/** The share of its timeout that a call may wait on an overloaded node. The rest is for the method and its commit. */
const WAIT_SHARE = 0.5;

/**
 * Decides which calls a node refuses if its actors together need more time than its event loop has. Their mailboxes are
 * short, so no `LoadShedder` notices that each call begins just before it times out.
 *
 * The overload begins when a call times out while its actor only waits for its turn. It ends when the actors no longer
 * wait for each other, or after the length of that timeout.
 */
export class NodeOverload {
  readonly #turns: Pick<TurnScheduler, "crowdedSince">;
  /** The longest timeout that the node has missed. Calls with a longer timeout are not refused. */
  #missedMs = 0;
  #missedAt = -Infinity;

  constructor(turns: Pick<TurnScheduler, "crowdedSince">) {
    this.#turns = turns;
  }

  /** A call has timed out while its actor was ready, and waited only for its turn. */
  missed(timeoutMs: number, now: number): void {
    if (this.#lasts(now) && timeoutMs < this.#missedMs) return;
    this.#missedMs = timeoutMs;
    this.#missedAt = now;
  }

  refuses(call: Delivery, now: number): boolean {
    if (!this.#lasts(now)) return false;
    const { timeoutMs = Infinity, waitsSince = now } = call;
    // Count only the time in which actors have waited for each other. A wait for the store is no overload.
    const waitedMs = now - Math.max(waitsSince, this.#turns.crowdedSince);
    return timeoutMs <= this.#missedMs && waitedMs > timeoutMs * WAIT_SHARE;
  }

  #lasts(now: number): boolean {
    return now < this.#missedAt + this.#missedMs && this.#turns.crowdedSince <= this.#missedAt;
  }
}
