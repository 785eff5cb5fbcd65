/**
 * A Bloom filter with one hash, over the fingerprints (short hashes) of idempotency keys. For about seven of eight new
 * keys, it shows that the key was not used before, which saves the search in the index.
 */
import { ENTRY_BYTES, type Run } from "./fingerprints.js";

/**
 * The bits of a Bloom filter, which shows quickly that an idempotency key is new. A filter has at least one byte for
 * each key that it contains.
 */
export type Filter = DataView;

const bitOf = (fingerprint: number, bytes: number) => Math.floor((fingerprint / 2 ** 32 + 0.5) * 8 * bytes);

/**
 * Builds a Bloom filter that contains all fingerprints (hashes of idempotency keys) in the given runs (sorted pieces of
 * the index), so that most new keys need no search in them.
 *
 * @param room how many further fingerprints the filter has room for
 */
export function filterOf(runs: readonly Run[], room = 1): Filter {
  const bytes = runs.reduce((sum, { byteLength }) => sum + byteLength / ENTRY_BYTES, room);
  const filter = new DataView(new ArrayBuffer(bytes));
  for (const run of runs) {
    for (let at = run.byteLength - ENTRY_BYTES; at >= 0; at -= ENTRY_BYTES) include(filter, run.getInt32(at));
  }
  return filter;
}

export function include(filter: Filter, fingerprint: number): void {
  const bit = bitOf(fingerprint, filter.byteLength);
  filter.setUint8(bit >> 3, filter.getUint8(bit >> 3) | (1 << (bit & 7)));
}

export function mayHave(filter: Filter, fingerprint: number): boolean {
  const bit = bitOf(fingerprint, filter.byteLength);
  return (filter.getUint8(bit >> 3) & (1 << (bit & 7))) !== 0;
}
