/**
 * How many shards of one type a node takes from their owners at once, unless calls wait for them. With more, each shard
 * would pause for longer. The limit is lower if many types move at the same time: see `OF_ALL_TYPES`.
 */
const AT_ONCE = 6;
/**
 * Roughly how many shards of all types together a node takes from their owners at once. It is no strict cap: it is
 * divided among the types that are taking shards over, and each share is rounded up. A shard that a call waits for is
 * claimed regardless. The limit keeps that call's wait short, because the owner first stops the shards that were
 * claimed earlier.
 */
const OF_ALL_TYPES = 24;
/**
 * How long the takeover of a shard counts against the limit of concurrent takeovers, in milliseconds. A takeover that
 * lasts longer is probably waiting for a slow call or hook, and must not hold up the others. The time is multiplied if
 * several types are taking shards over: see `#busy`.
 */
const COUNTS_FOR_MS = 100;

declare module "../../kernel/index.js" {
  interface SharedServices {
    readonly typesTakingOver: Set<object>;
  }
}

/** Limits how many shards of a type this node takes from their owners at once, so that each pauses only briefly. */
export class Takeovers<Shard extends { readonly machine: { readonly phase: string } }> {
  /**
   * The shards that this node is taking over, oldest first, each with the time until which it counts against the limit.
   */
  readonly #counted = new Map<Shard, number>();
  readonly #waiting = new Set<Shard>();
  /**
   * The types of this node that have takeovers in progress. They share the owner's processor, so with more types each
   * takeover counts against the limit for longer. Otherwise they would send claims faster than a busy owner can grant
   * them.
   */
  readonly #busy: Set<object>;

  constructor(busy: Set<object>) {
    this.#busy = busy;
  }

  isWaiting(shard: Shard): boolean {
    return this.#waiting.has(shard);
  }

  /** Queues a shard until {@link admit} has room for its takeover. */
  enqueue(shard: Shard): void {
    this.#waiting.add(shard);
  }

  /**
   * Whether this node may ask the owner of a shard to stop it now. If not, the shard is queued for {@link admit}.
   *
   * @param isUrgent whether calls wait for the shard, or its workers may have stopped. The limit does not apply then
   */
  mayBegin(shard: Shard, isUrgent: boolean, now: number): boolean {
    if (this.#counted.has(shard)) return true;
    if (!isUrgent && this.#counted.size >= this.#atOnce()) {
      this.#waiting.add(shard);
      return false;
    }
    this.#waiting.delete(shard);
    const ofAllTypes = this.#busy.add(this).size * this.#atOnce();
    this.#counted.set(shard, now + (COUNTS_FOR_MS * ofAllTypes) / AT_ONCE);
    return true;
  }

  /**
   * Frees the places of the takeovers that have ended or have counted for long enough, and calls `proceed` for as many
   * queued shards as the limit allows.
   *
   * @returns the time at which to call this method again at the latest. Infinite if no shard is left in the queue
   */
  admit(now: number, proceed: (shard: Shard) => void): number {
    for (const [shard, until] of this.#counted) {
      if (shard.machine.phase !== "claiming" || until <= now) this.#counted.delete(shard);
    }
    if (this.#counted.size === 0) this.#busy.delete(this);
    for (const shard of this.#waiting) {
      if (this.#counted.size >= this.#atOnce()) return this.#counted.values().next().value as number;
      this.#waiting.delete(shard);
      proceed(shard);
    }
    return Number.POSITIVE_INFINITY;
  }

  #atOnce(): number {
    return Math.min(AT_ONCE, Math.ceil(OF_ALL_TYPES / this.#busy.size));
  }
}
