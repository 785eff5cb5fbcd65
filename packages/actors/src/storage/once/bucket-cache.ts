/**
 * The most bytes that a node spends on caching the indexes that find the receipts (stored outcomes) of calls with an
 * idempotency key. The cached parts, called buckets, are outside the heap. The size is enough for the most receipts
 * that one actor can have.
 */
const MAX_BYTES = 40_000_000;

/**
 * The cached parts (buckets) of the index with which one actor looks up idempotency keys, or the Bloom filters of those
 * buckets. By the position of the bucket in its list.
 */
export type Buckets = Map<number, DataView>;

declare module "../../kernel/index.js" {
  interface SharedServices {
    readonly bucketCache: BucketCache;
  }
}

/**
 * Caches parts (buckets) of the indexes with which actors look up idempotency keys. It limits their memory on one node
 * by evicting the oldest bucket. An evicted bucket can be loaded from the store again, so buckets never displace an
 * entity from memory.
 */
export class BucketCache {
  readonly #holders = new Map<DataView, readonly [Buckets, number]>();
  #bytes = 0;

  add(buckets: Buckets, position: number, data: DataView): void {
    this.#remove(buckets, position);
    buckets.set(position, data);
    this.#holders.set(data, [buckets, position]);
    this.#bytes += data.byteLength;
    for (const oldest of this.#holders.values()) {
      if (this.#bytes <= MAX_BYTES) break;
      this.#remove(...oldest);
    }
  }

  removeBefore(buckets: Buckets, end: number): void {
    for (const position of buckets.keys()) if (position < end) this.#remove(buckets, position);
  }

  #remove(buckets: Buckets, position: number): void {
    const data = buckets.get(position);
    if (data === undefined) return;
    this.#bytes -= data.byteLength;
    this.#holders.delete(data);
    buckets.delete(position);
  }
}
