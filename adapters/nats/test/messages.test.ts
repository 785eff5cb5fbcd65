import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { anyCharacter } from "../../../packages/core/test/support/any-character.js";
import { decodeAlive, decodeBye, encodeAlive, encodeBye, MAX_MESSAGE_BYTES } from "../src/wire/messages.js";

const bytes = (message: unknown) =>
  new TextEncoder().encode(typeof message === "string" ? message : JSON.stringify(message));
const good = { v: 1, lease: "x", ttlMs: 15_000, host: "10.0.0.1", port: 7337, id: "n1", meta: { zone: "a" } };

describe("messages", () => {
  it("the messages have the format in the reference", () => {
    const instance = { host: "10.0.0.7", port: 7337, id: "node-1", metadata: { zone: "a" } };
    expect(encodeAlive({ lease: "x7", ttlMs: 15_000, instance })).toBe(
      '{"v":1,"lease":"x7","ttlMs":15000,"host":"10.0.0.7","port":7337,"id":"node-1","meta":{"zone":"a"}}',
    );
    expect(encodeBye("x7")).toBe('{"v":1,"lease":"x7"}');
  });

  it("a message may have unknown fields, and needs neither id nor metadata", () => {
    const { id, meta, ...least } = good;
    expect(decodeAlive(bytes({ ...least, load: 3 }))).toEqual({
      ...{ lease: "x", ttlMs: 15_000 },
      instance: { host: "10.0.0.1", port: 7337 },
    });
    expect(decodeBye(bytes({ v: 1, lease: "x", why: "deployment" }))).toBe("x");
    expect([id, meta]).toEqual(["n1", { zone: "a" }]);
  });

  it.each([
    ["another version", { ...good, v: 2 }, "version 2, and this node reads version 1"],
    ["no version", { ...good, v: undefined }, "version"],
    ["no lease", { ...good, lease: undefined }, "lease"],
    ["an empty lease", { ...good, lease: "" }, "lease"],
    ["an invalid TTL", { ...good, ttlMs: 0 }, "ttlMs"],
    ["a TTL above the limit", { ...good, ttlMs: 1e12 }, "ttlMs"],
    ["an invalid host", { ...good, host: "a b" }, "host"],
    ["an invalid port", { ...good, port: 70_000 }, "port"],
    ["a port that is a string", { ...good, port: "7337" }, "port"],
    ["an id that is a number", { ...good, id: 7 }, "id"],
    ["metadata that is a list", { ...good, meta: ["a"] }, "meta"],
    ["metadata with other values than strings", { ...good, meta: { zone: 1 } }, "meta"],
    ["no object", [], "not an object"],
    ["null", null, "not an object"],
    ["no JSON", "{", "JSON"],
    ["more bytes than allowed", { ...good, id: "x".repeat(MAX_MESSAGE_BYTES) }, "bytes"],
  ])("a message with %s is rejected with the reason", (_, message, why) => {
    expect(() => decodeAlive(bytes(message))).toThrow(why);
  });

  it("a message that is not UTF-8 is rejected", () => {
    expect(() => decodeAlive(Uint8Array.of(0x22, 0xff, 0x22))).toThrow();
  });

  it("any valid instance is restored from its message", async () => {
    const text = fc.string({ unit: anyCharacter, minLength: 1, maxLength: 60 });
    const lease = fc.record({
      lease: text,
      ttlMs: fc.integer({ min: 1, max: 86_400_000 }),
      instance: fc.record(
        {
          host: fc.oneof(fc.ipV4(), fc.ipV6(), fc.domain()),
          port: fc.integer({ min: 1, max: 65_535 }),
          id: text,
          metadata: fc.dictionary(text, text, { minKeys: 1, maxKeys: 5 }),
        },
        { requiredKeys: ["host", "port"] },
      ),
    });
    await fc.assert(
      fc.property(lease, (given) => {
        expect(decodeAlive(bytes(encodeAlive(given)))).toEqual(given);
      }),
    );
  });

  it("any bytes are decoded or rejected, and have no side effects", async () => {
    const nearly = fc
      .record(
        {
          v: fc.constantFrom(1, "1", 2),
          lease: fc.anything(),
          ttlMs: fc.anything(),
          host: fc.anything(),
          meta: fc.object(),
        },
        { requiredKeys: [] },
      )
      .map((message) => bytes(JSON.stringify(message) ?? ""));
    const polluting = fc.constant(bytes(`{"v":1,"lease":"x","ttlMs":1,"host":"a","port":1,"meta":{"__proto__":"x"}}`));
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 200 }), nearly, polluting), (data) => {
        for (const decode of [decodeAlive, decodeBye]) {
          try {
            const read = decode(data) as { instance?: { host: unknown; metadata?: object } };
            if (read.instance) expect(typeof read.instance.host).toBe("string");
          } catch (error) {
            expect(error).toBeInstanceOf(Error);
          }
        }
        expect(({} as Record<string, unknown>).zone).toBeUndefined();
      }),
    );
  });
});
