import { ownBytes } from "@rollcall/core/internal";
import type { WireContext } from "../definition/wire-types.js";
import { notBegun } from "../errors/actor-error.js";
import { notSendable, unpackValue, ValueReader } from "../values/value-codec.js";
import type { Encoded } from "./overflow-writer.js";

/** Up to this size, bytes are kept as a string, because memory outside the heap is expensive to get and to collect. */
const STRING_BYTES = 4_096;

/** The shapes that a `ValueWriter` has shared with another node. Its values cannot be decoded without them. */
export class SentShapes {
  /** The records `shapes`, in order. */
  readonly texts: string[] = [];
  readonly wire: WireContext;
  /** Kept, because a move can refuse thousands of calls at once. */
  #reader: ValueReader | undefined;
  #learned = 0;

  constructor(wire: WireContext) {
    this.wire = wire;
  }

  /** Decodes a value of the writer, as the other node would. */
  unpack(bytes: Uint8Array): unknown {
    this.#reader ??= new ValueReader(this.wire, Number.POSITIVE_INFINITY);
    for (const text of this.texts.slice(this.#learned)) this.#reader.learn(JSON.parse(text));
    this.#learned = this.texts.length;
    return this.#reader.unpack(bytes, 0, bytes.length);
  }
}

/**
 * The arguments of a call to another node, as they were encoded. They are decoded only if the call has to be sent again.
 * Keeping the bytes costs far less than a copy of the objects.
 */
export class SentArguments {
  readonly #shapes: SentShapes;
  readonly #bytes: Uint8Array | string;
  readonly #hasKeys: boolean;

  constructor(shapes: SentShapes, { bytes, end, hasKeys, start }: Encoded) {
    this.#shapes = shapes;
    this.#hasKeys = hasKeys === true;
    if (hasKeys) this.#bytes = bytes;
    else if (end - start <= STRING_BYTES) this.#bytes = bytes.toString("latin1", start, end);
    else this.#bytes = ownBytes([bytes.subarray(start, end)]);
  }

  /**
   * Objects of registered types stay encoded, because a type may decode to a class that cannot be sent.
   *
   * @throws ActorError `NOT_SENDABLE` if the receiver could not have decoded the arguments either
   */
  unpack(): readonly unknown[] {
    const { wire } = this.#shapes;
    const bytes = typeof this.#bytes === "string" ? Buffer.from(this.#bytes, "latin1") : this.#bytes;
    const read = () => (this.#hasKeys ? unpackValue(wire, bytes, Infinity) : this.#shapes.unpack(bytes));
    try {
      return wire.types.encoded(read) as readonly unknown[];
    } catch (cause) {
      throw notBegun(notSendable(cause));
    }
  }
}
