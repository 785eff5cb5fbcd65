import { KIND, STATUS } from "./messages/message.js";
import type { Context } from "./state/context.js";
import { slowdown } from "./state/overload.js";
import { drawNearby } from "./state/sparse-mesh.js";
import { cancel, type Timer } from "./timing/timer-queue.js";
import { TokenBucket } from "./timing/token-bucket.js";

/** Number of gossip rounds allowed in a burst. */
const BURST = 4;

/**
 * Sends updates in gossip messages of their own, to a few random members each round. SWIM only piggybacks updates on
 * probes (section 4.1); Lifeguard's implementation does both. A new update goes out at once and is repeated at each
 * gossip interval. A rate limiter bounds the rounds.
 */
export class GossipRounds {
  readonly #context: Context;
  readonly #tokenBucket: TokenBucket;
  #next: Timer | undefined;

  constructor(context: Context) {
    this.#context = context;
    this.#tokenBucket = new TokenBucket(BURST, context.options.gossipIntervalMs, context.time.now);
  }

  /** Starts a round as soon as the rate limiter allows it. */
  onUpdate(): void {
    this.#holdAt(this.#tokenBucket.nextAt(this.#context.time.now));
  }

  #holdAt(at: number): void {
    if (this.#next?.run !== undefined) {
      if (this.#next.at <= at) return;
      cancel(this.#next);
    }
    this.#next = this.#context.timerQueue.add(at, () => this.#hold());
  }

  #hold(): void {
    const { dissemination, options, outbox, time } = this.#context;
    if (this.#tokenBucket.spend(time.now, slowdown(this.#context))) {
      for (const member of drawNearby(this.#context, options.gossipFanout, STATUS.suspect)) {
        const updates = dissemination.take(options.maxUpdatesPerMessage, time.now);
        if (updates.length === 0) break;
        outbox.send(member.id, [KIND.gossip, updates]);
      }
    }
    if (dissemination.size > 0) this.#holdAt(time.now + slowdown(this.#context) * options.gossipIntervalMs);
  }
}
