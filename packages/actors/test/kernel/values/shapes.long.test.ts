import { describe, expect, it } from "vitest";
import { collectGarbage } from "../../../../core/test/support/collect-garbage.js";
import { CONNECTION_SHAPE_BYTES, SHAPES } from "../../../src/kernel/values/shape-table.js";
import { wire } from "../../support/value-wire.js";

const connection = () => wire({ maxShapeBytes: CONNECTION_SHAPE_BYTES });
const withIds = (name: string, count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`${name}-${at}`, at]));

/** Ways to fill the table of shapes. The last ones leave it with 0 to 70 shapes, where numbers get a second byte. */
const FILLINGS: [string, unknown[]][] = [
  ["is new", []],
  ["has all its shapes", Array.from({ length: SHAPES }, (_, at) => withIds(`user-${at}`, 1))],
  ...[0, 1, 31, 32, 33, 63, 64, 70].map((count): [string, unknown[]] => [
    `has ${count} shapes and no more bytes`,
    [...Array.from({ length: count }, (_, at) => withIds(`user-${at}`, 1)), withIds("sku", 10_000)],
  ]),
];

describe.each(FILLINGS)("on a connection that %s", (_, earlier) => {
  function filled() {
    const { across } = connection();
    for (const value of earlier) expect(across(value)).toEqual(value);
    return across;
  }

  it("objects of new shapes arrive, also if one value has many of them several times", () => {
    const across = filled();
    const objects = Array.from({ length: 100 }, (_, at) => ({
      [`field-${at}`]: at,
      inner: { [`inner-${at % 7}`]: {} },
    }));
    const value = [objects, objects.flatMap((each) => [each, { ...each }])];
    expect([across(value), across(value)]).toEqual([value, value]);
  });

  it("a key called __proto__ is refused each time, and the next value arrives", () => {
    const across = filled();
    const value = [{ fresh: 1 }, JSON.parse('{"a":1,"__proto__":2}')];
    for (let time = 0; time < 2; time++) expect(() => across(value)).toThrow("an object has a key called __proto__");
    expect(across([{ fresh: 1 }, { a: 1 }])).toEqual([{ fresh: 1 }, { a: 1 }]);
  });

  it("keys with lone surrogates stay apart", () => {
    const across = filled();
    const value = { "ada\ud83d": 1, "ada\ud83e": "\ud83d", "ada\ufffd": 3 };
    for (let time = 0; time < 2; time++) expect(across([value, { ...value }])).toEqual([value, value]);
  });

  it.each([
    '{"constructor":1,"toJSON":1}',
    '{"constructor":null,"toJSON":"\\ud83d"}',
    '{"toJSON":0,"constructor":{"name":"Map"},"text":"\\ud83d"}',
    '{"b":{"b":1,"__keys__":1,"constructor":1,"prototype":1,"marker":1}}',
  ])("the fields of %s are only data", (json) => {
    expect(filled()(JSON.parse(json))).toEqual(JSON.parse(json));
    expect(Object.hasOwn(Array.prototype, "marker")).toBe(false);
  });
});

it("a shape is never shared after one that was not, because released nodes would drop the frame", () => {
  const { writer } = connection();
  writer.pack([{ first: 1 }, withIds("sku", 10_000), { later: 1 }]);
  writer.pack({ last: 1 });
  expect(writer.takeShapes()?.flat()).toEqual(["first"]);
});

it.each([
  ["1,000 ids as keys", 300, (call: number) => withIds(`sku-${call}`, 1_000)],
  ["one key of 100 kB", 900, (call: number) => ({ [`${call}`.padEnd(100_000, "k")]: 1 })],
  ["a long key beside __proto__", 900, (call: number) => JSON.parse(`{"${call}${"k".repeat(1e5)}":1,"__proto__":1}`)],
])("both ends of a connection keep little of objects with %s", (_, calls, make) => {
  const heapBytes = () => {
    collectGarbage();
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };
  const { across } = connection();
  const before = heapBytes();
  for (let call = 0; call < calls; call++) {
    const value = make(call);
    if (Object.hasOwn(value, "__proto__")) expect(() => across(value)).toThrow("__proto__");
    else across(value);
  }
  expect(heapBytes() - before).toBeLessThan(10_000_000);
  expect(across({ next: 1 })).toEqual({ next: 1 });
});

it.each(["constructor", "valueOf", "__proto__", "\ud83d"])("an error with the name %j arrives as an error", (name) => {
  class Failure extends Error {}
  const error = Object.assign(new Failure("closed"), { name, toJSON: 1 });
  const arrived = connection().across(error) as Error;
  expect([arrived instanceof Error, arrived.name, arrived.message]).toEqual([true, name, "closed"]);
});

it("an error with a toJSON arrives as the result of that, also with a lone surrogate", () => {
  class RequestFailed extends Error {
    override cause: unknown = this;
    toJSON = () => ({ message: this.message });
  }
  expect(connection().across(new RequestFailed("ada\ud83d"))).toEqual({ message: "ada\ud83d" });
});

it("a value that a getter sends while another is being encoded arrives, and so does the other", () => {
  const { across } = connection();
  const outer = {
    get first() {
      return across({ inner: 1 });
    },
  };
  expect(across(outer)).toEqual({ first: { inner: 1 } });
});
