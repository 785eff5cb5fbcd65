/**
 * The binary form of the index of receipts, which maps the fingerprint of an idempotency key (a short hash) to the
 * position of its receipt (the stored outcome of its call). See docs/reference/stored-form.md.
 */

import { ownBytes } from "@rollcall/core/internal";

/**
 * A sorted piece of the index that finds the receipts (stored outcomes) of calls. Each entry has four bytes for the
 * fingerprint (a short hash) of an idempotency key, and two bytes for the position of its receipt modulo 65,536. The
 * fingerprints are in ascending order.
 */
export type Run = DataView;

export const ENTRY_BYTES = 6;
const OFFSETS = 2 ** 16;
const BASE64URL = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const DIGITS = Uint8Array.from({ length: 128 }, (_, code) => BASE64URL.indexOf(String.fromCharCode(code)));

/**
 * Returns the fingerprint by which the index finds a receipt: the first four bytes of the hash of its idempotency key.
 * `key` is that hash in Base64url. The result is signed, so that V8 keeps it as a small integer.
 */
export function fingerprintOf(key: string): number {
  let bits = 0;
  for (let at = 0; at < 5; at++) bits = (bits << 6) | (DIGITS[key.charCodeAt(at)] ?? 0);
  return (bits << 2) | ((DIGITS[key.charCodeAt(5)] ?? 0) >> 4);
}

/**
 * Builds a sorted piece (run) of the index from the hashed idempotency keys of consecutive receipts, so that `search`
 * can find them quickly.
 *
 * @param from the position of the receipt that has the first fingerprint
 */
export function runOf(fingerprints: readonly number[], from: number): Run {
  return pack(fingerprints.map((fingerprint, at) => fingerprint * OFFSETS + ((from + at) % OFFSETS)));
}

/**
 * Returns the number of the bucket (a part of the index) in which to store or look up the hash of an idempotency key,
 * from its lowest bits.
 *
 * @param buckets the number of buckets, a power of two
 */
export const bucketOf = (fingerprint: number, buckets: number): number => fingerprint & (buckets - 1);

/**
 * Splits the entries of several pieces (runs) of the index into buckets by their fingerprints, so that a lookup has to
 * load only one bucket. Returns one sorted run for each bucket.
 */
export function partition(runs: Iterable<Run>, buckets: number): Run[] {
  const parts = Array.from({ length: buckets }, (): number[] => []);
  for (const run of runs) {
    for (let at = 0; at < run.byteLength; at += ENTRY_BYTES)
      parts[bucketOf(run.getInt32(at), buckets)]?.push(run.getInt32(at) * OFFSETS + run.getUint16(at + 4));
  }
  return parts.map(pack);
}

/**
 * Searches a sorted piece (run) of the index for the hash of an idempotency key, and adds the positions of the matching
 * receipts to `found`.
 *
 * @param base the position in the list of receipts that the offset 0 stands for
 */
export function search(run: Run, fingerprint: number, base: number, found: number[]): void {
  const length = run.byteLength;
  // Begin where the fingerprint should be. Hashes are spread evenly, so the entry is a few steps from this guess.
  let at = ENTRY_BYTES * Math.floor((fingerprint / 2 ** 32 + 0.5) * (length / ENTRY_BYTES));
  while (at > 0 && run.getInt32(at - ENTRY_BYTES) >= fingerprint) at -= ENTRY_BYTES;
  for (; at < length; at += ENTRY_BYTES) {
    const other = run.getInt32(at);
    if (other > fingerprint) return;
    if (other === fingerprint) found.push(base + run.getUint16(at + 4));
  }
}

export const formatRun = ({ buffer, byteLength, byteOffset }: Run): string =>
  Buffer.from(buffer, byteOffset, byteLength).toString("base64");

/**
 * Decodes a sorted piece (run) of the index of idempotency keys from the Base64 string in which it is stored. Undefined
 * if the string is damaged.
 */
export function parseRun(entry: unknown): Run | undefined {
  if (typeof entry !== "string") return undefined;
  const run = Buffer.from(entry, "base64");
  return run.length % ENTRY_BYTES === 0 && 4 * run.length === 3 * entry.length ? viewOf(ownBytes([run])) : undefined;
}

function pack(entries: readonly number[]): Run {
  const run = Buffer.alloc(entries.length * ENTRY_BYTES);
  let at = 0;
  for (const entry of new Float64Array(entries).sort()) at = run.writeIntBE(entry, at, ENTRY_BYTES);
  return viewOf(run);
}

const viewOf = ({ buffer, byteLength, byteOffset }: Buffer): Run => new DataView(buffer, byteOffset, byteLength);
