import { createHmac } from "node:crypto";
import { inspect } from "node:util";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { contextOf, seal, sealKeys, unseal } from "../../../src/connections/handshake/secret-seal.js";
import { RUNS } from "../../support/arbitraries.js";

const keys = sealKeys("correct horse battery staple");
const context = Buffer.from("context");
const message = Buffer.from("a message");
const anyBytes = fc.uint8Array({ maxLength: 100 });

describe("a sealed message", () => {
  it("a sealed message opens with the same secret, as text or bytes, and the same context", async () => {
    const property = fc.property(
      anyBytes,
      anyBytes,
      fc.uint8Array({ minLength: 16, maxLength: 64 }),
      (said, about, secret) => {
        const { body, proof } = seal(sealKeys(secret), about, said);
        expect(unseal(sealKeys(secret), about, body, proof)).toEqual(Buffer.from(said));
      },
    );
    await fc.assert(property, RUNS);
    const { body, proof } = seal(keys, context, message);
    expect(unseal(sealKeys(Buffer.from("correct horse battery staple")), context, body, proof)).toEqual(message);
  });

  it("a sealed message does not open with another secret or context", () => {
    const { body, proof } = seal(keys, context, message);
    expect(unseal(sealKeys("correct horse battery stapler"), context, body, proof)).toBeUndefined();
    expect(unseal(keys, Buffer.from("Context"), body, proof)).toBeUndefined();
  });

  it("a sealed message does not open after any bit was changed or bytes were added or removed", () => {
    const { body, proof } = seal(keys, context, message);
    for (let bit = 0; bit < (body.length + proof.length) * 8; bit++) {
      const [changedBody, changedProof] = [Buffer.from(body), Buffer.from(proof)];
      const at = bit >> 3;
      const [part, offset] = at < body.length ? [changedBody, at] : [changedProof, at - body.length];
      part[offset] = (part[offset] as number) ^ (1 << (bit & 7));
      expect(unseal(keys, context, changedBody, changedProof)).toBeUndefined();
    }
    expect(unseal(keys, context, body.subarray(1), proof)).toBeUndefined();
    expect(unseal(keys, context, Buffer.concat([body, Buffer.alloc(1)]), proof)).toBeUndefined();
    expect(unseal(keys, context, body, proof.subarray(1))).toBeUndefined();
    expect(unseal(keys, context, body, Buffer.alloc(0))).toBeUndefined();
  });

  it("a sealed message is encrypted and has the length of the original", () => {
    const { body } = seal(keys, context, message);
    expect([body.length, Buffer.from(body).includes("message")]).toEqual([message.length, false]);
  });

  it("the proof is an HMAC-SHA-256 over context and message with a separate key", () => {
    const key = createHmac("sha256", "correct horse battery staple").update("rollcall handshake 1 proof").digest();
    const length = Buffer.from([0, 0, 0, context.length]);
    const expected = createHmac("sha256", key).update(length).update(context).update(message).digest();
    expect(seal(keys, context, message).proof).toEqual(expected);
  });
});

it("keys do not show their bytes", () => {
  expect(inspect(keys, { depth: 9, showHidden: true })).not.toMatch(/correct|[0-9a-f]{2} [0-9a-f]{2}/);
  expect(JSON.stringify(keys)).toBe('{"proof":{},"encryption":{}}');
});

it("the encoding of a context is different for different parts with the same content", () => {
  const parts = (...texts: string[]) =>
    Buffer.from(contextOf(...texts.map((text) => Buffer.from(text)))).toString("hex");
  expect(new Set([parts("ab", "c"), parts("a", "bc"), parts("abc"), parts("abc", ""), parts("", "abc")]).size).toBe(5);
});
