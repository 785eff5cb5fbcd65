import { describe, expect, it } from "vitest";
import { InstanceCache } from "../src/adapter/index.js";
import type { ServiceInstance } from "../src/index.js";
import { toInstance } from "../src/listings/listing.js";

const A = { host: "a", port: 1, id: "one" };
const withMetadata = (metadata: object) => ({ ...A, metadata }) as ServiceInstance;

describe("the cache of a session", () => {
  it.each<[string, ServiceInstance | string]>([
    ["a string", "a:1"],
    ["an entry without an id", { host: "a", port: 1 }],
    ["an entry with an empty id", { host: "a", port: 1, id: "" }],
    ["an entry with metadata", withMetadata({ zone: "z", weight: 2 })],
  ])("returns the same instance for a copy of %s, although other entries were read meanwhile", (_, entry) => {
    const { read } = new InstanceCache();
    const first = read(entry);
    for (const other of ["a:2", { host: "a", port: 2 }, { host: "b", port: 1 }, { ...A, id: "two" }]) read(other);
    expect(read(structuredClone(entry))).toBe(first);
  });

  it.each<[string, ServiceInstance, ServiceInstance]>([
    ["another host", A, { ...A, host: "b" }],
    ["another port", A, { ...A, port: 2 }],
    ["its first metadata", A, withMetadata({ zone: "z" })],
    ["no more metadata", withMetadata({ zone: "z" }), A],
    ["one changed value", withMetadata({ zone: "z", v: "1" }), withMetadata({ zone: "z", v: "2" })],
    ["a further key", withMetadata({ zone: "z" }), withMetadata({ zone: "z", v: "1" })],
    ["a key less", withMetadata({ zone: "z", v: "1" }), withMetadata({ zone: "z" })],
    ["a list in place of a string", withMetadata({ zone: "z" }), withMetadata({ zone: ["z"] })],
    ["undefined in place of a string", withMetadata({ zone: "undefined" }), withMetadata({ zone: undefined })],
  ])("reads an entry again that has %s", (_, before, after) => {
    const { read } = new InstanceCache();
    read(before);
    expect(read(after)).toEqual(toInstance(after));
  });

  it("returns an instance of another listing itself, and throws the error of an unreadable record", () => {
    const { read } = new InstanceCache();
    const instance = toInstance(A);
    read(A);
    expect(read(instance)).toBe(instance);
    expect(() => read(new Error("no JSON"))).toThrow("no JSON");
    expect(() => read(null as never)).toThrow(expect.objectContaining({ code: "INVALID_ENDPOINT" }));
  });

  it.each([
    { listed: 2, isKept: true },
    { listed: 1, isKept: false },
  ])("keeps unlisted entries while $listed of 4 are listed: $isKept", ({ isKept, listed }) => {
    for (const entryOf of [(port: number) => `a:${port}`, (port: number) => ({ host: "a", port })]) {
      const cache = new InstanceCache();
      const list = (count: number) => {
        cache.beginListing();
        return [1, 2, 3, 4].slice(0, count).map((port) => cache.read(entryOf(port)));
      };
      const first = list(4);
      list(listed);
      expect(list(4).map((instance, at) => instance === first[at])).toEqual([true, isKept, isKept, isKept]);
    }
  });
});
