import type { Tenant } from "./shard-lock.js";

/**
 * How many times the actors of a type have to wait for a lock before the type keeps its unused locks. After this number
 * multiplied by the number of types, the type also locks its other shards in advance.
 */
const MISSES = 4;
/**
 * Lets a widely used type lock its shards in advance without waiting for `MISSES` times the number of types. It is
 * enough that its actors have waited for `least` locks, and for this `share` of its shards on the node.
 */
const WIDELY_USED = { share: 1 / 8, least: 16 };

/**
 * Chooses the shards to lock before an actor needs them. One lock takes two requests, and dozens of locks take the same
 * two. So a type whose actors have waited for many locks gets those of its other shards, too. A type with a few keys
 * locks only their shards.
 *
 * Calls do not wait for these requests. In virtual time, with 200 ms for each request, the first write of a key takes
 * 407 ms in the median, and 610 ms without locking ahead. With real PostgreSQL, a cold start and a deploy are no faster
 * without it. The price is that a smaller second cluster on the same records gets no key of a type that has locked
 * ahead, whereas it gets the unused shards of other types.
 *
 * The request that loads the first key of a shard cannot take the lock too, because it would fence the true owner of
 * that key.
 */
export class LocksAhead {
  readonly #misses = new Map<string, number>();
  /** For each type that locks its shards before actors need them, the shards that it has not tried to lock yet. */
  readonly #due = new Map<Tenant, number[]>();

  get isDue(): boolean {
    return this.#due.size > 0;
  }

  /** Whether a type has waited for locks so often that it keeps them even while no actor uses them. */
  keeps(type: string): boolean {
    return (this.#misses.get(type) ?? 0) >= MISSES;
  }

  /**
   * Counts an actor that has to wait for a shard lock. After enough such waits, its type locks its other shards in
   * advance.
   *
   * @param types the number of types that use the store
   */
  missed(tenant: Tenant, types: number): void {
    if (tenant.openShards === undefined) return;
    const misses = (this.#misses.get(tenant.name) ?? 0) + 1;
    this.#misses.set(tenant.name, misses);
    if (misses % MISSES !== 0 || misses < Math.min(MISSES * types, WIDELY_USED.least) || this.#due.has(tenant)) return;
    const open = tenant.openShards();
    if (misses >= Math.min(MISSES * types, WIDELY_USED.share * open.length)) this.#due.set(tenant, [...open]);
  }

  /**
   * Adds up to `room` shards to the next attempt to lock shards in advance.
   *
   * @param acquire adds one shard, and returns false if that shard needs no request
   */
  fill(room: number, acquire: (tenant: Tenant, shard: number) => boolean): void {
    let added = 0;
    for (const [tenant, shards] of this.#due) {
      const open = new Set(tenant.openShards?.());
      for (let shard = shards.pop(); shard !== undefined; shard = shards.pop())
        if (open.has(shard) && acquire(tenant, shard) && ++added >= room) return;
      this.#due.delete(tenant);
    }
  }

  reset(): void {
    this.#misses.clear();
    this.#due.clear();
  }
}
