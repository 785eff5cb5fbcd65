import { type BatchReader, sizeOf, Unreadable } from "@rollcall/cluster/internal";

/** Messages of one node, for all subscribers of this node. */
export interface Messages {
  /** The id of the node that published them. */
  readonly from: string;
  readonly size: number;
  /** Size of the encoded values, in bytes. An estimate if they were not encoded. */
  readonly bytes: number;
  /** An `Unreadable` stands for each value that could not be decoded. */
  readonly values: readonly unknown[];
}

/** A message of this node. */
export function ownMessage(from: string, value: unknown): Messages {
  return { from, size: 1, bytes: sizeOf(value), values: [value] };
}

/** Messages of another node, which are decoded when the first subscriber takes one. */
export class EncodedMessages implements Messages {
  readonly from: string;
  readonly size: number;
  readonly bytes: number;
  readonly #reader: BatchReader;
  #encoded: Uint8Array | undefined;
  #values: readonly unknown[] = [];

  constructor(from: string, size: number, encoded: Uint8Array, reader: BatchReader) {
    this.from = from;
    this.size = size;
    this.bytes = encoded.length;
    this.#encoded = encoded;
    this.#reader = reader;
  }

  get values(): readonly unknown[] {
    if (this.#encoded !== undefined) {
      this.#values = this.#decode(this.#encoded);
      this.#encoded = undefined;
    }
    return this.#values;
  }

  #decode(encoded: Uint8Array): readonly unknown[] {
    let why = `it does not have ${this.size} messages`;
    try {
      const values = this.#reader.read(encoded);
      if (values.length === this.size) return values;
    } catch (error) {
      why = (error as Error).message;
    }
    return Array(this.size).fill(new Unreadable(why));
  }
}
