import { hash, randomUUID } from "node:crypto";
import type { RecordId } from "@rollcall/core/store";

/**
 * A set of ids that needs 16 to 32 bytes for each, whatever their length. A `Set` ends at 16 million, and keeps the keys.
 *
 * It holds digests of 64 bits. Two of a million ids share one in 1 of 30 million runs, and not again in the next run.
 */
export class IdSet {
  readonly #salt = randomUUID();
  /** Open addressing. Each place has the two halves of a digest, because a bigint is slow. A first half of 0 is free. */
  #table = new Int32Array(2 * 1_024);
  #size = 0;

  /** @returns whether the id is new */
  add(id: RecordId): boolean {
    const isNew = this.#put(...this.#digestOf(id));
    if (isNew && ++this.#size * 4 > this.#table.length) this.#grow();
    return isNew;
  }

  has(id: RecordId): boolean {
    return this.#table[this.#placeOf(...this.#digestOf(id))] !== 0;
  }

  #digestOf({ collection, key }: RecordId): [first: number, second: number] {
    const digest = hash("sha256", `${this.#salt}${collection}\0${key}`, "binary");
    return [int32At(digest, 0) || 1, int32At(digest, 4)];
  }

  /** @returns whether the digest is new */
  #put(first: number, second: number): boolean {
    const place = this.#placeOf(first, second);
    if (this.#table[place] !== 0) return false;
    this.#table[place] = first;
    this.#table[place + 1] = second;
    return true;
  }

  #placeOf(first: number, second: number): number {
    const table = this.#table;
    let place = 2 * ((second >>> 0) % (table.length / 2));
    while (table[place] !== 0 && (table[place] !== first || table[place + 1] !== second))
      place = (place + 2) % table.length;
    return place;
  }

  #grow(): void {
    const old = this.#table;
    this.#table = new Int32Array(old.length * 2);
    for (let at = 0; at < old.length; at += 2) if (old[at] !== 0) this.#put(old[at] as number, old[at + 1] as number);
  }
}

/** @param bytes a string with one character for each byte */
function int32At(bytes: string, start: number): number {
  let number = 0;
  for (let at = start; at < start + 4; at++) number = (number << 8) | bytes.charCodeAt(at);
  return number;
}
