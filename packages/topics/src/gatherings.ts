import { Queue } from "@rollcall/core/internal";
import type { SubscriptionTracker } from "./subscription-tracker.js";

interface Wait {
  readonly upTo: number;
  readonly endsAt: number;
  readonly resolve: (silent: readonly string[]) => void;
}

/**
 * Waits until all members have confirmed a subscription, also those that cannot be reached. A member sends what it keeps
 * of a topic before it confirms.
 */
export class Gatherings {
  readonly #subscriptions: SubscriptionTracker;
  /** In the order of their ends. */
  readonly #waits = new Queue<Wait>();

  constructor(subscriptions: SubscriptionTracker) {
    this.#subscriptions = subscriptions;
  }

  /** Time at which {@link review} must be called. */
  get nextAt(): number {
    return this.#waits.length > 0 ? this.#waits.at(0).endsAt : Number.POSITIVE_INFINITY;
  }

  /** Call {@link review} afterwards. @returns the ids of the members that have not confirmed by `endsAt` */
  add(upTo: number, endsAt: number): Promise<readonly string[]> {
    return new Promise((resolve) => this.#waits.push({ upTo, endsAt, resolve }));
  }

  /** Call it after confirmations and changes of the cluster. */
  review(now: number): void {
    while (this.#waits.length > 0) {
      const { endsAt, resolve, upTo } = this.#waits.at(0);
      const silent = this.#subscriptions.allUnconfirmed(upTo);
      if (silent.length > 0 && now < endsAt) return;
      this.#waits.shift();
      resolve(silent);
    }
  }

  stop(): void {
    for (const { resolve } of this.#waits.drain()) resolve([]);
  }
}
