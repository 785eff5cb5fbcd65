import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { anyCharacter } from "../../../../core/test/support/any-character.js";
import { type WireContext, WireTypes } from "../../../src/kernel/definition/wire-types.js";
import { ByteReader, ByteWriter } from "../../../src/kernel/values/bytes.js";
import { QuickReader, UNREAD } from "../../../src/kernel/values/quick-reader.js";
import { QuickWriter, writeEncoded } from "../../../src/kernel/values/quick-writer.js";
import { BatchReader, BatchWriter } from "../../../src/kernel/values/value-batch.js";
import {
  ENVELOPE_LEVELS,
  packValue,
  Unreadable,
  unpackValue,
  ValueReader,
  ValueWriter,
} from "../../../src/kernel/values/value-codec.js";
import { nested } from "../../support/nested.js";

const MIB = 1024 * 1024;
/** More values than the quick reader leaves to msgpackr before it knows a shape. */
const MANY = 300;

const wire: WireContext = { types: new WireTypes([]), toRef: () => expect.unreachable() };

/** Encodes values as a publisher does. */
function batchesOf(values: Iterable<unknown>, maxMessageBytes = 64 * MIB): Buffer[] {
  const writer = new BatchWriter(wire, maxMessageBytes);
  const batches: Buffer[] = [];
  const take = () => writer.take((bytes) => batches.push(Buffer.from(bytes)));
  for (const value of values) {
    if (writer.add(value)) continue;
    take();
    expect(writer.add(value)).toBe(true);
  }
  take();
  return batches;
}

function sent(values: Iterable<unknown>, maxDepth = 64): unknown[] {
  const reader = new BatchReader(wire, maxDepth);
  return batchesOf(values).flatMap((batch) => reader.read(batch));
}

const many = <T>(make: (index: number) => T) => Array.from({ length: MANY }, (_, index) => make(index));

const LIMITS = [0, 32, 64, 128, 256, 2 ** 15, 2 ** 16, 2 ** 31, 2 ** 32].flatMap((at) => [at - 1, at, -at, -at - 1]);
const leaf = fc.oneof(
  fc.constantFrom(...LIMITS, true, false, null, undefined, "\ufeffa", "\ufffd", "é".repeat(16), "x".repeat(256)),
  fc.double(),
  fc.string({ maxLength: 70, size: "max" }),
  fc.string({ unit: anyCharacter }),
);
const plain = fc.oneof(
  fc.array(leaf, { maxLength: 17, size: "max" }).filter((array) => JSON.stringify(array).length < 1_000),
  fc.record({ a: leaf, b: fc.record({ c: leaf }, { noNullPrototype: true }) }, { noNullPrototype: true }),
  leaf,
);

test("the quick writer and reader agree with msgpackr about plain data", async () => {
  const values = new ValueWriter(wire, MIB);
  values.pack({ a: 0, b: { c: 0 } });
  const shapes = values.takeShapes() ?? [];
  const [writer, reader, slowReader] = [new QuickWriter(), new QuickReader(64), new ValueReader(wire, 64)];
  writer.learn(shapes);
  reader.learn(shapes);
  slowReader.learn(structuredClone(shapes));
  const write = (value: unknown) => {
    const records = new ByteWriter();
    writeEncoded(records, writer.encode(value));
    const block = new ByteReader(records.take(), 0);
    const end = block.block();
    return block.bytes.subarray(block.at, end);
  };
  const known = write({ a: 0, b: { c: 0 } });
  many(() => reader.read(known, 0, known.length));
  const property = fc.property(plain, (value) => {
    const { bytes, end, start } = values.pack(value);
    const quick = write(value);
    expect(quick.toString("hex")).toBe(bytes.toString("hex", start, end));
    expect(reader.read(quick, 0, quick.length)).toStrictEqual(slowReader.unpack(quick, 0, quick.length));
  });
  await fc.assert(property, { numRuns: 1_000 });
});

test("the quick reader leaves a value that is cut off or too long to msgpackr", () => {
  const bytes = Buffer.from([0x93, 0xa2, 0x61, 0x62, 0xcd, 1, 2, 0xcb, 0, 0, 0, 0, 0, 0, 0, 0, 7]);
  const read = (end: number) => new QuickReader(64).read(bytes, 0, end);
  const readable = Array.from({ length: bytes.length + 1 }, (_, end) => read(end)).filter((value) => value !== UNREAD);
  expect(readable).toEqual([["ab", 258, 0]]);
});

test("the quick reader decodes the short strings of many values at once, and longer ones only with their own value", () => {
  const decodedSizes = (length: number) => {
    const strings = [..."abc"].map((letter) => letter.repeat(length));
    const bytes = Buffer.concat(strings.flatMap((string) => [Buffer.of(0xa0 + length), Buffer.from(string)]));
    const decode = vi.spyOn(bytes, "toString");
    const [reader, size] = [new QuickReader(64), length + 1];
    expect(strings.map((_, at) => reader.read(bytes, at * size, (at + 1) * size, (at + 1) * size))).toEqual(strings);
    return decode.mock.results.map(({ value }) => value.length);
  };
  expect(decodedSizes(12)).toEqual([38]);
  // From this length on, a slice keeps its source in memory: SlicedString::kMinLength in V8's src/objects/string.h.
  expect(decodedSizes(13)).toEqual([13, 13, 13]);
});

test("the quick reader forgets the strings of a buffer that it has released", () => {
  const [reader, bytes] = [new QuickReader(64), Buffer.of(0xa1, 0x61)];
  expect(reader.read(bytes, 0, 2)).toBe("a");
  reader.release();
  bytes[1] = 0x62;
  expect(reader.read(bytes, 0, 2)).toBe("b");
});

test("a batch keeps the order of values of many shapes and types", () => {
  const values = many((index) => [
    { id: index, name: `customer number ${index}` },
    { name: "other order", id: index },
    { id: index },
    { [`key ${index % 50}`]: [index, {}] },
    ...(index % 40 === 0 ? ["a string", { id: index, name: new Date(index) }, new Map([[1, 2]])] : []),
  ]).flat();
  expect(JSON.stringify(sent(values))).toBe(JSON.stringify(values));
  expect(sent(values)).toEqual(values);
});

test("keys that look like code arrive as they are", () => {
  const keys = ['"', "\\", "a: 1, b", '": globalThis.missing(), "', "\u2028", "}", "", "0", "reader", "toString"];
  const values = many((index) => Object.fromEntries(keys.map((key) => [key, index])));
  expect(sent(values)).toEqual(values);
});

test("no object of a batch gets a prototype from a key called __proto__", () => {
  const [batch] = batchesOf(many(() => ({ __other__: { isAdmin: true } }))) as [Buffer];
  batch.write("__proto__", batch.indexOf("__other__"));
  expect(new BatchReader(wire, 64).read(batch)).toEqual(many(() => expect.any(Unreadable)));
});

test("values of a batch that are nested too deeply cannot be read", () => {
  const values = many(() => nested(ENVELOPE_LEVELS, { a: [{ b: 1 }] }));
  expect(sent(values, 3)).toEqual(values);
  expect(sent(values, 2)).toEqual(many(() => new Unreadable("it is nested too deeply")));
});

test("a batch has each value as it was when it was added", () => {
  function* changing() {
    const value = { count: 0 };
    for (; value.count < MANY; value.count++) yield value;
  }
  expect(sent(changing())).toEqual(many((count) => ({ count })));
});

test("a value of a known shape is refused if it has a function, a cycle or a getter that throws", () => {
  const cycle = { field: {} };
  cycle.field = cycle;
  const throwing = {
    get field() {
      throw new Error("broken");
    },
  };
  for (const value of [{ field: () => {} }, cycle, throwing])
    expect(() => batchesOf([{ field: 1 }, value])).toThrow(expect.objectContaining({ code: "NOT_SENDABLE" }));
});

test("a getter may write another batch", () => {
  const value = {
    before: "before",
    get field() {
      return batchesOf([{ other: "x" }, { other: "overwritten" }]).length;
    },
  };
  expect(sent([value, value])).toEqual([value, value]);
});

test.each([
  ["objects", (index: number) => ({ index, text: "x".repeat(index % 100 === 99 ? 300_000 : 1_900) })],
  ["strings", (index: number) => "€".repeat(index % 100 === 99 ? 300_000 : 1_900)],
])("a batch of several %s has at most 1 MiB, or the size of a message if that is less", (_, make) => {
  const values = many<unknown>(make);
  for (const limit of [64 * MIB, 950_000]) {
    const reader = new BatchReader(wire, 64);
    const batches = batchesOf(values, limit);
    expect(Math.max(...batches.map(({ length }) => length))).toBeLessThanOrEqual(Math.min(MIB, limit));
    expect(batches.flatMap((batch) => reader.read(batch))).toEqual(values);
  }
});

test("a value of more than 1 MiB is alone in its batch", () => {
  for (const values of [
    [{ a: 1 }, { a: "x".repeat(2 * MIB) }, { a: 2 }],
    ["a", "x".repeat(2 * MIB), "b"],
  ]) {
    const reader = new BatchReader(wire, 64);
    expect(batchesOf(values).map((batch) => reader.read(batch))).toEqual(values.map((value) => [value]));
  }
});

test("the encoder does not keep the buffer of a very large value", async () => {
  const writer = new ValueWriter(wire, 64 * MIB);
  writer.pack(Buffer.alloc(20 * MIB));
  await Promise.resolve();
  expect(writer.pack(1).bytes.length).toBeLessThan(MIB);
});

test("typed arrays of 64 KiB and more arrive with their type and content", () => {
  const numbers = Float64Array.from({ length: 9_000 }, (_, index) => index);
  const value = [numbers.subarray(1), "between", new Uint8Array(numbers.buffer, 3, 65_536), numbers.buffer];
  expect(unpackValue(wire, packValue(wire, value), 64)).toStrictEqual(value);
});
