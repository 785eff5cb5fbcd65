import { normalizeListing } from "@rollcall/core/adapter";
import { describe, expect, it } from "vitest";
import { entriesOfKey, entryOf, keyOf, recordOf } from "../src/records.js";

const FOLDER = "rollcall/orders/";

describe("records", () => {
  it.each([
    [{ host: "10.0.0.7", port: 7337, id: "node-1" }, "node-1"],
    [{ host: "10.0.0.7", port: 7337, id: "rack/7 ü" }, "rack%2F7%20%C3%BC"],
    [{ host: "10.0.0.7", port: 7337 }, "10.0.0.7%3A7337"],
    [{ host: "fd00::7", port: 7337 }, "%5Bfd00%3A%3A7%5D%3A7337"],
  ])("the key of an instance is below the service and unique: %j", (instance, last) => {
    expect(keyOf(FOLDER, instance)).toBe(FOLDER + last);
  });

  it.each([
    { host: "10.0.0.7", port: 7337 },
    { host: "fd00::7", port: 7337, id: "node-1", metadata: { zone: "b", ü: '"' } },
  ])("an instance is read as it was written: %j", (instance) => {
    expect(entryOf({ key: "k", value: recordOf(instance) })).toEqual(instance);
  });

  it.each(["", "{", "7", "null", '{"host":"a"}', '{"host":"","port":1}'])(
    "an unreadable value is left out and reported: %s",
    (value) => {
      const problems: string[] = [];
      const report = ({ code }: { code: string }) => problems.push(code);
      expect(normalizeListing([entryOf({ key: `${FOLDER}x`, value })], { name: "etcd(orders)", report })).toEqual([]);
      expect(problems).toEqual(["MALFORMED_RECORD"]);
    },
  );

  it("a value may be an endpoint as a JSON string", () => {
    expect(normalizeListing([entryOf({ key: "k", value: '"10.0.0.7:7337"' })], { name: "etcd(orders)" })).toEqual([
      { host: "10.0.0.7", port: 7337 },
    ]);
  });
});

describe("values of other programs", () => {
  function read(value: string, parse?: Parameters<typeof entriesOfKey>[1]) {
    const problems: string[] = [];
    const report = ({ message }: Error) => problems.push(message);
    return {
      listing: normalizeListing(entriesOfKey({ key: `${FOLDER}x`, value }, parse), { name: "etcd", report }),
      problems,
    };
  }

  // The JSON is `Update` of etcd's client/v3/naming/endpoints/internal/update.go, whose Metadata has any type.
  it.each([
    ["a:1\n", { host: "a", port: 1 }],
    ["[fd00::7]:1", { host: "fd00::7", port: 1 }],
    ['{"Op":0,"Addr":"a:1","Metadata":null}', { host: "a", port: 1 }],
    [' {"Addr":"a:1","Metadata":["text"]}', { host: "a", port: 1 }],
    ['{"Addr":"a:1","Metadata":"text"}', { host: "a", port: 1 }],
    ['{"Op":0,"Addr":"a:1","Metadata":{"weight":5}}', { host: "a", port: 1, metadata: { weight: "5" } }],
  ])("the value %j is read", (value, instance) => {
    expect(read(value)).toEqual({ listing: [instance], problems: [] });
  });

  it.each(["sesame", '{"password":"sesame"}'])(
    "the report of %j names the key and parse, and not the value",
    (value) => {
      const [problem] = read(value).problems;
      expect(problem).toMatch(/rollcall\/orders\/x .* parse/);
      expect(problem).not.toContain("sesame");
    },
  );

  it.each<[string, () => unknown]>([
    ["throws", () => JSON.parse("{")],
    ["returns nothing", () => undefined],
    ["returns no address", () => ({ host: "a" })],
    ["rejects", () => Promise.reject(new Error("no"))],
  ])("a parse that %s is reported with the key, and does not hide the record of a node", (_, parse) => {
    expect(read("x", parse as never)).toEqual({ listing: [], problems: [expect.stringContaining(`${FOLDER}x`)] });
    const node = { host: "a", port: 1, id: "n", metadata: { zone: "b" } };
    expect(read(recordOf(node), parse as never)).toEqual({ listing: [node], problems: [] });
  });

  it("parse gets the key of an instance also for the mark of its withdrawal", () => {
    const entries = entriesOfKey({ key: "a#withdrawn", value: "1" }, (port, host) => `${host}:${port}`);
    expect(entries).toEqual([{ host: "a", port: 1 }]);
  });

  it("a parse that fails on one entry does not hide a node's record for gRPC, and no other value is guessed at", () => {
    const parse = () => ["b:2", "broken"];
    const node = { host: "a", port: 1 };
    expect(read(recordOf(node, true), parse)).toEqual({ listing: [node], problems: [] });
    expect(read("a:1", parse)).toEqual({
      listing: [{ host: "b", port: 2 }],
      problems: [expect.stringContaining("broken")],
    });
  });

  it("parse can take the address from the key, and skip a key with an empty list", () => {
    expect(read("", (_, key) => `${key.at(-1)}:1`).listing).toEqual([{ host: "x", port: 1 }]);
    expect(read("a:1", () => [])).toEqual({ listing: [], problems: [] });
  });
});
