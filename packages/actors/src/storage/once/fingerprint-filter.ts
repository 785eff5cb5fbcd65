/** A Bloom filter with one hash. It spares about seven of eight new keys the search in each run. */
import { ENTRY_BYTES, type Run } from "./fingerprints.js";

/** Has a byte for each fingerprint. */
export type Filter = DataView;

const bitOf = (fingerprint: number, bytes: number) => Math.floor((fingerprint / 2 ** 32 + 0.5) * 8 * bytes);

export function filterOf(runs: readonly Run[]): Filter {
  const bytes = runs.reduce((sum, { byteLength }) => sum + byteLength / ENTRY_BYTES, 1);
  const filter = new DataView(new ArrayBuffer(bytes));
  for (const run of runs) {
    for (let at = run.byteLength - ENTRY_BYTES; at >= 0; at -= ENTRY_BYTES) {
      const bit = bitOf(run.getInt32(at), bytes);
      filter.setUint8(bit >> 3, filter.getUint8(bit >> 3) | (1 << (bit & 7)));
    }
  }
  return filter;
}

export function mayHave(filter: Filter, fingerprint: number): boolean {
  const bit = bitOf(fingerprint, filter.byteLength);
  return (filter.getUint8(bit >> 3) & (1 << (bit & 7))) !== 0;
}
