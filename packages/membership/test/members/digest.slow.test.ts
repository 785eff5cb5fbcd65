import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { combine, digestKey, EMPTY_DIGEST, hashText, lowHashAfter, sameDigest } from "../../src/members/digest.js";
import { RUNS } from "../support/arbitraries.js";

const int32 = fc.integer({ min: -0x80000000, max: 0x7fffffff });
const anyDigest = fc.record({ high: int32, low: int32 });

describe("a digest", () => {
  it("a digest does not depend on the order in which hashes are added", async () => {
    const property = fc.property(
      fc.array(anyDigest),
      fc.iterator(fc.nat(), { minLength: Infinity }),
      (parts, order) => {
        const shuffled = parts.map((part) => ({ part, at: Number(order.next().value) })).sort((a, b) => a.at - b.at);
        const added = parts.reduce(combine, EMPTY_DIGEST);
        expect(shuffled.map(({ part }) => part).reduce(combine, EMPTY_DIGEST)).toEqual(added);
      },
    );
    await fc.assert(property, RUNS);
  });

  it("a digest has its previous value after a hash is removed again", async () => {
    const property = fc.property(anyDigest, anyDigest, (whole, part) => {
      expect(combine(combine(whole, part), part)).toEqual(whole);
    });
    await fc.assert(property, RUNS);
  });

  it("a digest is two signed 32-bit numbers and has one key", async () => {
    const property = fc.property(anyDigest, anyDigest, (a, b) => {
      const { high, low } = combine(a, b);
      for (const half of [high, low]) expect(half | 0).toBe(half);
      expect(digestKey(a) === digestKey(b)).toBe(sameDigest(a, b));
    });
    await fc.assert(property, RUNS);
  });
});

describe("the hash of a text", () => {
  const texts = Array.from(
    { length: 100_000 },
    (_, at) => `${at.toString(16).padStart(16, "0")} 10.0.0.1:7337 1 ${at}`,
  );
  const hashes = texts.map(hashText);

  it("different texts have different hashes", () => {
    expect(new Set(hashes.map(digestKey)).size).toBe(texts.length);
  });

  it("both halves of a hash are as good as random: 1.2 collisions are expected here", () => {
    for (const half of ["high", "low"] as const) {
      expect(texts.length - new Set(hashes.map((hash) => hash[half])).size).toBeLessThan(10);
    }
  });

  it("the halves of a hash collide independently", () => {
    const mixed = hashes.map(({ high, low }) => (high ^ low) >>> 0);
    expect(texts.length - new Set(mixed).size).toBeLessThan(10);
  });

  it("a hash that continues a prefix is the hash of the whole string", async () => {
    const anyText = fc.string({ unit: "binary" });
    await fc.assert(
      fc.property(anyText, anyText, (prefix, rest) => lowHashAfter(prefix)(rest) === hashText(prefix + rest).low),
    );
  });

  it("a changed character inverts half of the bits of a hash", () => {
    let turned = 0;
    for (let at = 0; at + 1 < 2_000; at += 2) {
      const a = hashes[at] as { high: number; low: number };
      const b = hashes[at + 1] as { high: number; low: number };
      for (const bits of [a.high ^ b.high, a.low ^ b.low]) turned += bitCount(bits);
    }
    expect(turned / 1_000).toBeGreaterThan(30);
    expect(turned / 1_000).toBeLessThan(34);
  });
});

function bitCount(bits: number): number {
  let count = 0;
  for (let left = bits >>> 0; left > 0; left >>>= 1) count += left & 1;
  return count;
}
