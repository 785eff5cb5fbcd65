import { hash, randomUUID } from "node:crypto";
import type { RecordId } from "@rollcall/core/store";

/**
 * A set of ids that needs 16 to 32 bytes for each, whatever their length. A `Set` ends at 16 million, and keeps the keys.
 *
 * It holds digests of 64 bits. Two of a million ids share one in 1 of 30 million runs, and not again in the next run.
 */
export class IdSet {
  readonly #salt = randomUUID();
  /** Open addressing; 0 is a free place. */
  #table = new BigUint64Array(1_024);
  #size = 0;

  /** @returns whether the id is new */
  add(id: RecordId): boolean {
    const digest = this.#digestOf(id);
    const place = this.#placeOf(digest);
    if (this.#table[place] === digest) return false;
    this.#table[place] = digest;
    if (++this.#size * 2 > this.#table.length) this.#grow();
    return true;
  }

  has(id: RecordId): boolean {
    return this.#table[this.#placeOf(this.#digestOf(id))] !== 0n;
  }

  #digestOf({ collection, key }: RecordId): bigint {
    return BigInt(`0x${hash("sha256", `${this.#salt}${collection}\0${key}`).slice(0, 16)}`) || 1n;
  }

  #placeOf(digest: bigint): number {
    const table = this.#table;
    let place = Number(digest % BigInt(table.length));
    while (table[place] !== 0n && table[place] !== digest) place = (place + 1) % table.length;
    return place;
  }

  #grow(): void {
    const old = this.#table;
    this.#table = new BigUint64Array(old.length * 2);
    for (const digest of old) if (digest !== 0n) this.#table[this.#placeOf(digest)] = digest;
  }
}
