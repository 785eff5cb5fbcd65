import { DeadlineTimer, queueMicrotask } from "@rollcall/core/internal";
import { Shard, type ShardHost } from "./shard.js";

/**
 * When unused shards are merged into shared objects again, to save memory and messages: `afterMs` milliseconds after a
 * split, or after half as many changes (splits, starts, stops) as there are `Shard` objects, but at least `changes`.
 */
const MERGE = { afterMs: 15_000, changes: 8 };

/**
 * The shards of one type, by number. Most shards of most types are *blank* (they have no actor, state or call), and go
 * through the same claims at the same time. So one {@link Shard} object stands for all blank shards that are in the
 * same state, and one message serves them all.
 *
 * Sharing changes no decision. Before anything treats some shards differently from the others, those shards get a copy
 * of the object. From then on, the copy behaves as if its shards had always had an object of their own.
 */
export class ShardTable {
  /** The object of each shard, so a shared object appears several times. Use {@link alone} for anything but reading. */
  readonly byNumber: Shard[];
  /** Each `Shard` object once. A loop over this set also visits the copies that are made meanwhile. */
  readonly distinct: Set<Shard>;
  readonly #host: ShardHost;
  readonly #onCopy: (copy: Shard, original: Shard) => void;
  readonly #timer: DeadlineTimer;
  #changesUntilMerge = MERGE.changes;

  constructor(host: ShardHost, onCopy: (copy: Shard, original: Shard) => void) {
    const numbers = Array.from({ length: host.type.shardCount }, (_, number) => number);
    const shared = host.protocol.askSingly && new Shard(host, 0).standFor(numbers);
    this.#host = host;
    this.#onCopy = onCopy;
    this.byNumber = numbers.map((number) => shared ?? new Shard(host, number));
    this.distinct = new Set(this.byNumber);
    this.#timer = new DeadlineTimer(host.services.node.clock, () => host.inBackground(() => this.#tidy()));
  }

  /** Returns an object that stands only for this shard. Splits it off a shared object if necessary. */
  alone(number: number): Shard {
    const shard = this.byNumber[number] as Shard;
    return shard.numbers.length === 1 ? shard : this.#splitOff(shard, [number]);
  }

  /** Filters `numbers` for the shards that this node is claiming. */
  claiming(numbers: readonly number[]): number[] {
    return numbers.filter((number) => this.byNumber[number]?.machine.phase === "claiming");
  }

  /**
   * Returns `Shard` objects that together stand for exactly these shards, so that a message about them affects no other
   * shard. Splits shared objects where necessary. Leaves out numbers that the type does not have.
   */
  covering(numbers: readonly number[]): Shard[] {
    const [first = -1] = numbers;
    if (numbers.length === 1) return first in this.byNumber ? [this.alone(first)] : [];
    const shards: Shard[] = [];
    for (const [shard, own] of partition(numbers, (number) => this.byNumber[number])) {
      if (shard !== undefined) shards.push(own.length >= shard.numbers.length ? shard : this.#splitOff(shard, own));
    }
    return shards;
  }

  /** Splits an object that stands for several shards, so that `keyOf` is equal within each part. @returns the parts */
  divide(shard: Shard, keyOf: (number: number) => unknown): Shard[] {
    if (shard.numbers.length <= 1) return [shard];
    const [, ...others] = partition(shard.numbers, keyOf).values();
    return [shard, ...others.map((numbers) => this.#splitOff(shard, numbers))];
  }

  /**
   * Counts a split, start or stop of a `Shard` object. After enough of them, merges the objects of unused shards again,
   * to save memory. Starts and stops count because objects that are split during a claim can be merged only after it.
   */
  changed(): void {
    if (--this.#changesUntilMerge === 0 && this.#host.protocol.askSingly) queueMicrotask(() => this.#merge());
  }

  stop(): void {
    this.#timer.stop();
  }

  #tidy(): void {
    const host = this.#host;
    host.type.choices();
    // Review the unused shards first, so that `LockInheritance` forgets which nodes claimed them long ago. That list
    // would keep shards from being merged that are otherwise alike.
    host.reviewShards([...this.distinct].filter(({ isBlank }) => isBlank));
    this.#merge();
    const mayChange = (shard: Shard) => shard.restingState() === undefined || shard.inheritance?.isSteady === false;
    if ([...this.distinct].some(mayChange)) this.#timer.ringBy(host.services.node.clock.now() + MERGE.afterMs);
  }

  /**
   * Saves memory and messages by replacing the objects of unused shards that are in the same steady state by one shared
   * object. No caller may be holding one of the replaced objects.
   */
  #merge(): void {
    for (const [state, shards] of Map.groupBy(this.distinct, (shard) => shard.restingState())) {
      if (state === undefined || shards.length === 1) continue;
      // Merge into a new object, because an actor that was given up can still refer to its former object.
      const numbers = ([] as number[]).concat(...shards.map((shard) => shard.numbers));
      const merged = this.#copy(shards[0] as Shard, numbers);
      for (const shard of shards) {
        merged.absorb(shard);
        this.distinct.delete(shard);
        shard.numbers = [];
      }
    }
    this.#changesUntilMerge = Math.max(MERGE.changes, this.distinct.size >> 1);
  }

  #splitOff(shard: Shard, numbers: readonly number[]): Shard {
    const copy = this.#copy(shard, [...numbers]);
    // Remove a single number in place, because a thousand shards can be split off one after the other.
    if (numbers.length === 1) shard.numbers.splice(shard.numbers.indexOf(copy.number), 1);
    shard.standFor(
      numbers.length === 1 ? shard.numbers : shard.numbers.filter((number) => this.byNumber[number] === shard),
    );
    this.#onCopy(copy, shard);
    this.#timer.ringBy(this.#host.services.node.clock.now() + MERGE.afterMs);
    this.changed();
    return copy;
  }

  #copy(original: Shard, numbers: number[]): Shard {
    const copy = new Shard(this.#host, numbers[0] as number).standFor(numbers);
    copy.continueFrom(original);
    // Use `forEach`: `for…of` allocates for each shard until it is optimized, and a deploy is over by then.
    numbers.forEach((number) => {
      this.byNumber[number] = copy;
    });
    this.distinct.add(copy);
    return copy;
  }
}

/** Like `Map.groupBy`, but without a copy if all numbers have the same key, which is usual. */
function partition<Key>(numbers: readonly number[], keyOf: (number: number) => Key): Map<Key, readonly number[]> {
  if (numbers.length === 0) return new Map();
  const key = keyOf(numbers[0] as number);
  return numbers.every((number) => keyOf(number) === key) ? new Map([[key, numbers]]) : Map.groupBy(numbers, keyOf);
}
