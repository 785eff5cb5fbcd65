import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { anyCharacter } from "../../../packages/core/test/support/any-character.js";
import { decodeLease, prefixEnd } from "../src/api/messages.js";

function isInRange(key: string, start: string): boolean {
  const bytes = Buffer.from(key);
  return bytes.compare(Buffer.from(start)) >= 0 && bytes.compare(prefixEnd(start)) < 0;
}

describe("key ranges", () => {
  it.each([
    ["a/", "a0"],
    ["rollcall/orders/", "rollcall/orders0"],
    ["größe/", "größe0"],
  ])("the range of the prefix %s ends before %s", (start, end) => {
    expect(prefixEnd(start).toString()).toBe(end);
  });

  it("the end of a range needs no carry, because the last byte of UTF-8 text is at most 191", () => {
    expect([...prefixEnd("\u{10ffff}")]).toEqual([0xf4, 0x8f, 0xbf, 0xc0]);
  });

  it("the range of a prefix contains every key with it", async () => {
    const [prefix, rest] = [fc.string({ unit: anyCharacter, minLength: 1 }), fc.string({ unit: anyCharacter })];
    await fc.assert(fc.property(prefix, rest, (start, more) => isInRange(start + more, start)));
  });

  it.each(["rollcall/orders", "rollcall/orders-eu/a", "rollcall/orders0", "rollcall/orders0/a", "rollcall/ordersx/a"])(
    "the range of rollcall/orders/ does not contain %s",
    (key) => {
      expect(isInRange(key, "rollcall/orders/")).toBe(false);
    },
  );
});

it("the TTL -1, with which the gRPC proxy responds for an unknown lease, counts as expired", () => {
  const minusOne = [...Array(9).fill(0xff), 0x01];
  expect(decodeLease(Uint8Array.of(0x10, 7, 0x18, ...minusOne))).toEqual({ id: 7, ttl: 0 });
});
