import { type WireContext, type WireType, WireTypes } from "../../src/kernel/definition/wire-types.js";
import { ValueReader, ValueWriter } from "../../src/kernel/values/value-codec.js";

function contextWith(...types: WireType[]): WireContext {
  return {
    types: new WireTypes(types),
    toRef: () => {
      throw new Error("there are no references here");
    },
  };
}

/** A writer, and the reader of another node that learns its shapes. */
export function wire(
  options: { types?: WireType[]; typesThere?: WireType[]; maxDepth?: number; maxShapeBytes?: number } = {},
) {
  const { types = [], typesThere = types, maxDepth = 256 } = options;
  const writer = new ValueWriter(contextWith(...types), 1_000_000, options.maxShapeBytes);
  const reader = new ValueReader(contextWith(...typesThere), maxDepth);
  return {
    writer,
    reader,
    across(value: unknown): unknown {
      const { bytes, start, end } = writer.pack(value);
      const copy = Buffer.from(bytes.subarray(start, end));
      const shapes = writer.takeShapes();
      if (shapes !== undefined) reader.learn(JSON.parse(JSON.stringify(shapes)));
      return reader.unpack(copy, 0, copy.length);
    },
  };
}
