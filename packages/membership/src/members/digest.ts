/**
 * A fixed-size fingerprint of a membership: the exclusive or of a 64-bit hash of each member's state. It is updated
 * incrementally and does not depend on the order of changes (a set hash; Clarke et al., "Incremental Multiset Hash
 * Functions", ASIACRYPT 2003, section 5). It does not resist an adversary, because only authenticated members
 * contribute.
 */
export interface Digest {
  /** Signed 32-bit numbers, because V8 stores them without an object for each. There are two per member. */
  readonly high: number;
  readonly low: number;
}

export const EMPTY_DIGEST: Digest = Object.freeze({ high: 0, low: 0 });

export function sameDigest(a: Digest, b: Digest): boolean {
  return a.high === b.high && a.low === b.low;
}

/** Adds a hash to a digest, or removes it again. */
export function combine(whole: Digest, part: Digest): Digest {
  return { high: whole.high ^ part.high, low: whole.low ^ part.low };
}

/** A digest as a key for sets and maps. */
export function digestKey(digest: Digest): string {
  return `${digest.high.toString(16)}:${digest.low.toString(16)}`;
}

const FNV_PRIME = 0x01000193;
const LOW_BASIS = 0x9747b28c;

/** A 64-bit hash: two FNV-1a hashes with different bases, each with the finalizer of MurmurHash3 (fmix32). */
export function hashText(text: string): Digest {
  let high = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) high = Math.imul(high ^ text.charCodeAt(at), FNV_PRIME);
  return { high: finish(high), low: finish(addToLow(LOW_BASIS, text)) };
}

/** Returns a function that computes `hashText(prefix + text).low`, without reading the prefix again. */
export function lowHashAfter(prefix: string): (text: string) => number {
  const begun = addToLow(LOW_BASIS, prefix);
  return (text) => finish(addToLow(begun, text));
}

function addToLow(hash: number, text: string): number {
  let low = hash | 0;
  for (let at = 0; at < text.length; at++) low = Math.imul(low ^ text.charCodeAt(at), FNV_PRIME) ^ (low >>> 15);
  return low;
}

function finish(hash: number): number {
  let mixed = hash ^ (hash >>> 16);
  mixed = Math.imul(mixed, 0x85ebca6b);
  mixed ^= mixed >>> 13;
  mixed = Math.imul(mixed, 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
