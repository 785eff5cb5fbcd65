import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { readTxt, writeTxt } from "../src/dns/txt.js";

const texts = (...all: string[]) => all.map((text) => Buffer.from(text));

describe("TXT records", () => {
  it("a TXT record has id, host and metadata as key=value", () => {
    const written = writeTxt({ id: "node-1", host: "db.example.org", metadata: { zone: "a", empty: "" } });
    expect(written.map((text) => text.toString())).toEqual(["id=node-1", "host=db.example.org", "zone=a", "empty="]);
  });

  it("a TXT record without content has one empty string", () => {
    expect(writeTxt({ metadata: {} })).toEqual(texts(""));
    expect(readTxt(texts(""))).toEqual({ metadata: {} });
  });

  it.each([
    ["the first of a repeated key counts, in any case", ["a=1", "A=2"], { metadata: { a: "1" } }],
    ["a key without = has an empty value", ["flag"], { metadata: { flag: "" } }],
    ["a value may contain =", ["a=b=c"], { metadata: { a: "b=c" } }],
    ["a string without a key is ignored", ["=x", ""], { metadata: {} }],
    ["the keys id and host may be in any case", ["ID=n", "Host=h"], { id: "n", host: "h", metadata: {} }],
    ["an empty id counts as none", ["id="], { metadata: {} }],
    ["an invalid host is ignored", ["host=a b"], { metadata: {} }],
  ])("a TXT record is read leniently: %s", (_, written, read) => {
    expect(readTxt(texts(...written))).toEqual(read);
  });

  it("metadata keys may be names with a meaning in JavaScript", () => {
    const { metadata } = readTxt(texts("__proto__=x", "constructor=y"));
    expect(Object.entries(metadata)).toEqual([
      ["__proto__", "x"],
      ["constructor", "y"],
    ]);
    expect(Object.getPrototypeOf(metadata)).toBe(Object.prototype);
  });

  it("all accepted metadata is restored", async () => {
    const key = fc.stringMatching(/^[a-z][a-zA-Z0-9 _-]{0,8}$/).filter((text) => text !== "id" && text !== "host");
    const metadata = fc.dictionary(key, fc.string({ maxLength: 40, unit: "grapheme" }), { maxKeys: 6 });
    await fc.assert(
      fc.property(fc.option(fc.string({ minLength: 1, maxLength: 20 })), metadata, (id, pairs) => {
        fc.pre(new Set(Object.keys(pairs).map((name) => name.toLowerCase())).size === Object.keys(pairs).length);
        const content = { ...(id ? { id } : {}), metadata: { ...pairs } };
        expect(readTxt(writeTxt(content))).toEqual(content);
      }),
      { seed: 1 },
    );
  });
});

describe("the limits of a TXT record", () => {
  /** Pairs such as `0=xxx` with these sizes in bytes. */
  const ofSizes = (...sizes: number[]) => Object.fromEntries(sizes.map((size, key) => [key, "x".repeat(size - 2)]));

  it("a pair may have 255 bytes, and the error for a longer one names its key", () => {
    expect(writeTxt({ metadata: ofSizes(255) })).toHaveLength(1);
    expect(() => writeTxt({ metadata: ofSizes(256) })).toThrow(/"0" .*256 bytes/);
  });

  it("a record may have 1300 bytes, including one for the length of each pair", () => {
    expect(writeTxt({ metadata: ofSizes(255, 255, 255, 255, 255, 19) })).toHaveLength(6);
    expect(() => writeTxt({ metadata: ofSizes(255, 255, 255, 255, 255, 20) })).toThrow("1301 bytes");
  });
});
