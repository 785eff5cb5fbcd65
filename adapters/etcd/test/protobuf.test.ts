import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decodeMessage, encodeMessage, type Field } from "../src/grpc/protobuf.js";

const decoded = (bytes: Uint8Array) => [...decodeMessage(bytes)].map(([number, value]) => [number, value]);

describe("Protocol Buffers", () => {
  it("a message is decoded as it was encoded", async () => {
    const field = fc.tuple(
      fc.integer({ min: 1, max: 2 ** 29 - 1 }),
      fc.oneof(fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }), fc.uint8Array({ minLength: 1, maxLength: 300 })),
    );
    await fc.assert(
      fc.property(fc.array(field), (fields) => {
        expect(decoded(encodeMessage(...fields)).map(([number, value]) => [number, copied(value)])).toEqual(
          fields.map(([number, value]) => [number, copied(value)]),
        );
      }),
    );
  });

  it.each([
    ["a number", [[1, 300]], "08ac02"],
    ["a text", [[2, "testing"]], "120774657374696e67"],
    ["a nested message", [[3, encodeMessage([1, 150])]], "1a03089601"],
    ["true", [[4, true]], "2001"],
    [
      "default values",
      [
        [1, 0],
        [2, ""],
        [3, false],
        [4, undefined],
      ],
      "",
    ],
    ["an empty nested message", [[3, encodeMessage()]], "1a00"],
  ] as const)("fields are encoded as specified: %s", (_, fields, hex) => {
    expect(encodeMessage(...(fields as readonly Field[])).toString("hex")).toBe(hex);
  });

  it("fields of fixed length are skipped", () => {
    expect(decoded(Buffer.from("0901020304050607080d01020304082a", "hex"))).toEqual([[1, 42]]);
  });

  it("negative numbers are decoded and match no lease id", () => {
    const [field] = decoded(Buffer.from("08ffffffffffffffffff01", "hex"));
    expect(field?.[1]).toBeGreaterThan(Number.MAX_SAFE_INTEGER);
  });

  it.each(["08", "0880", "12", "120561", "0b", "0f"])("an incomplete or invalid message is rejected: %s", (hex) => {
    expect(() => decoded(Buffer.from(hex, "hex"))).toThrow(RangeError);
  });

  it("any bytes are decoded to fields or rejected with a RangeError", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        try {
          decoded(bytes);
        } catch (error) {
          expect(error).toBeInstanceOf(RangeError);
        }
      }),
    );
  });
});

function copied(value: unknown): unknown {
  return value instanceof Uint8Array ? [...value] : value;
}
