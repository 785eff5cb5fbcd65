import { describe, expect, it } from "vitest";
import { copyOf, headerOf, withHost } from "../../../src/traffic/undici/headers.js";

describe("the headers of a request", () => {
  it.each<[object, string, string | null]>([
    [{ Accept: ["a", "b"], ACCEPT: "c", expect: "d" }, "accept", "a, b, c"],
    [["Cookie", "a=1", "x", "cookie", "cookie", "b=2"], "cookie", "a=1; b=2"],
    [new Headers({ tenant: "7" }), "tenant", "7"],
    [{ tenant: undefined }, "tenant", null],
    [[], "tenant", null],
  ])("%j have as %s the value %j", (headers, name, value) => {
    expect(headerOf(headers, name)).toBe(value);
  });

  it.each<[string, unknown, object]>([
    ["none", null, { host: "orders" }],
    ["an object", { a: "1", host: undefined }, { a: "1", host: "orders" }],
    ["an object with Host", { Host: "shop" }, { Host: "shop" }],
    ["an array", ["a", "1"], ["a", "1", "host", "orders"]],
    ["an array with Host", ["Host", "shop"], ["Host", "shop"]],
    ["an iterator of pairs", [["a", "1"]].values(), ["a", "1", "host", "orders"]],
    ["a map", new Map([["a", "1"]]), new Map(Object.entries({ a: "1", host: "orders" }))],
    ["a map with Host", new Map([["Host", "shop"]]), new Map([["Host", "shop"]])],
  ])("that are %s are copied in their form, and have one Host", (_, given, expected) => {
    const headers = withHost(given, "orders");
    const copy = copyOf(headers);
    expect([headers, copy]).toEqual([expected, expected]);
    expect(new Set([given, headers, copy]).size).toBe(3);
  });
});
