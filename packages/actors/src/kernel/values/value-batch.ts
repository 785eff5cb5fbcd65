import { ownBytes } from "@rollcall/core/internal";
import type { WireContext } from "../definition/wire-types.js";
import { ByteReader, ByteWriter } from "./bytes.js";
import { QuickReader, UNREAD } from "./quick-reader.js";
import { QuickWriter, writeEncoded } from "./quick-writer.js";
import { packSendable, tooLarge, Unreadable, ValueReader, ValueWriter } from "./value-codec.js";

/** The first byte of a batch: it has only texts, or values of any kind. */
const TEXTS = 0;
const VALUES = 1;
/** Size of that byte and of a position. */
const HEADER_BYTES = 5;
/** Maximum size of a message with several values, in bytes. A larger message would travel in parts. */
const MAX_SHARED_BYTES = 1024 * 1024;
/** Beyond this size of their keys, in bytes, the writer and the reader forget them after their batch. */
const MAX_KEY_BYTES = 4_096;
const NO_KEYS = Buffer.from("[]");
/** Size of the length before a text, and at most before another value. */
const LENGTH_BYTES = 4;
/** UTF-8 has at most so many bytes for each code unit. */
const UNIT_BYTES = 3;

/** All writers encode texts here, because memory outside the heap is expensive to collect. */
let spare: Buffer | undefined;
const SPARE_BYTES = 256 * 1024;

/**
 * Encodes values one by one, for any number of nodes that read them together. Texts are joined and encoded at once. The
 * keys of objects are written once for each batch.
 */
export class BatchWriter {
  readonly #context: WireContext;
  readonly #maxMessageBytes: number;
  /** Only a batch of one value may be larger. */
  readonly #maxSharedBytes: number;
  /** Size of all that a message has besides the values and their keys. */
  readonly #fixedBytes: number;
  readonly #writer = new ByteWriter();
  #values: ValueWriter | undefined;
  /** Knows the shapes of {@link #values}. */
  #quick: QuickWriter | undefined;
  #shapes: (readonly string[])[] = [];
  #keys = NO_KEYS;
  #texts: string[] = [];
  #textLength = 0;

  /** @param envelopeBytes the most that the message which carries a batch adds to it */
  constructor(context: WireContext, maxMessageBytes: number, envelopeBytes = 0) {
    this.#fixedBytes = envelopeBytes + HEADER_BYTES;
    this.#context = context;
    this.#maxMessageBytes = maxMessageBytes;
    this.#maxSharedBytes = Math.min(maxMessageBytes, MAX_SHARED_BYTES);
  }

  /** Approximate size of the values since the last {@link take}, in bytes. */
  get bytes(): number {
    return this.#writer.length + this.#textLength + LENGTH_BYTES * this.#texts.length;
  }

  /**
   * @returns false if the batch must be taken before the value can be added
   * @throws ActorError `NOT_SENDABLE` or `TOO_LARGE`
   */
  add(value: unknown): boolean {
    // Texts travel as UTF-8, which has no lone surrogates.
    if (typeof value === "string" && value.isWellFormed()) return this.#writer.length === 0 && this.#addText(value);
    return this.#texts.length === 0 && (this.#addQuickly(value) || this.#addValue(value));
  }

  /** Passes on the values since the last call, of which there must be one. The bytes are valid until `use` returns. */
  take<T>(use: (bytes: Uint8Array) => T): T {
    if (this.#texts.length === 0) return use(this.#takeValues());
    // `use` can reach a logger that publishes, and so take another batch.
    const buffer = spare ?? Buffer.allocUnsafeSlow(SPARE_BYTES);
    spare = undefined;
    const result = use(this.#takeTexts(buffer));
    spare = buffer;
    return result;
  }

  #takeValues(): Uint8Array {
    const writer = this.#writer;
    const at = writer.length;
    writer.reserve(this.#keys.length);
    writer.length += this.#keys.copy(writer.bytes, at);
    writer.bytes.writeUInt32BE(at, 1);
    if (this.#keys.length > MAX_KEY_BYTES) this.#forgetKeys();
    return writer.take();
  }

  #forgetKeys(): void {
    this.#values = undefined;
    this.#quick = undefined;
    this.#shapes = [];
    this.#keys = NO_KEYS;
  }

  /** The lengths, in code units, and all texts as one. */
  #takeTexts(buffer: Buffer): Uint8Array {
    const texts = this.#texts;
    this.#texts = [];
    this.#textLength = 0;
    const all = texts.length === 1 ? (texts[0] as string) : texts.join("");
    const at = HEADER_BYTES + LENGTH_BYTES * texts.length;
    const bytes =
      at + UNIT_BYTES * all.length <= SPARE_BYTES ? buffer : Buffer.allocUnsafeSlow(at + Buffer.byteLength(all));
    bytes[0] = TEXTS;
    bytes.writeUInt32BE(at, 1);
    const end = at + bytes.write(all, at);
    const lengths = new DataView(bytes.buffer, HEADER_BYTES);
    for (let index = 0; index < texts.length; index++)
      lengths.setUint32(LENGTH_BYTES * index, (texts[index] as string).length);
    return bytes.subarray(0, end);
  }

  #addText(text: string): boolean {
    const others = this.#fixedBytes + LENGTH_BYTES * (this.#texts.length + 1);
    if (others + UNIT_BYTES * (this.#textLength + text.length) > this.#maxSharedBytes) {
      if (this.#texts.length > 0) return false;
      const size = others + Buffer.byteLength(text);
      if (size > this.#maxMessageBytes) throw tooLarge(size, this.#maxMessageBytes);
    }
    this.#texts.push(text);
    this.#textLength += text.length;
    return true;
  }

  #addQuickly(value: unknown): boolean {
    const writer = this.#writer;
    if (writer.length === 0 || this.#values === undefined) return false;
    const room = this.#maxSharedBytes - this.#fixedBytes - writer.length - LENGTH_BYTES - this.#keys.length;
    const { bytes, length } = writer;
    const size = (this.#quick as QuickWriter).encode(value);
    // Give up if the value does not fit, or if one of its getters has re-entered this writer during the encoding.
    if (size > room || writer.length !== length || writer.bytes !== bytes) return false;
    writeEncoded(writer, size);
    return true;
  }

  #addValue(value: unknown): boolean {
    const writer = this.#writer;
    const isFresh = this.#values === undefined;
    if (this.#values === undefined) {
      if (writer.length > 0) return false;
      this.#forgetKeys();
      this.#values = new ValueWriter(this.#context, this.#maxMessageBytes);
      this.#quick = new QuickWriter();
    }
    const values = this.#values;
    // If the value is not added, the encoder may know keys that the batch lacks, and must not be used again.
    this.#values = undefined;
    const { bytes, end, start } = packSendable(values, value);
    const shapes = values.takeShapes();
    if (shapes !== undefined) this.#shapes.push(...shapes);
    const keys = shapes === undefined ? this.#keys : ownBytes([Buffer.from(JSON.stringify(this.#shapes))]);
    const size = this.#fixedBytes + writer.length + LENGTH_BYTES + end - start + keys.length;
    if (size > this.#maxSharedBytes) {
      if (writer.length > 0) return false;
      const limit = size > this.#maxMessageBytes ? this.#maxMessageBytes : this.#maxSharedBytes;
      // It may fit without the keys of earlier values.
      if (!isFresh && size - this.#keys.length <= limit) return this.#addValue(value);
      if (size > this.#maxMessageBytes) throw tooLarge(size, this.#maxMessageBytes);
    }
    this.#values = values;
    if (shapes !== undefined) this.#quick?.learn(shapes);
    this.#keys = keys;
    if (writer.length === 0) {
      // With room for the keys, so that a large value is copied only once.
      writer.reserve(HEADER_BYTES + 2 * LENGTH_BYTES + end - start + keys.length);
      writer.byte(VALUES);
      writer.length = HEADER_BYTES;
    }
    writer.block(bytes, start, end);
    return true;
  }
}

/** Decodes the batches of one writer. */
export class BatchReader {
  readonly #context: WireContext;
  readonly #maxDepth: number;
  #values: ValueReader;
  #quick: QuickReader;
  #keys = NO_KEYS;

  constructor(context: WireContext, maxDepth: number) {
    this.#context = context;
    this.#maxDepth = maxDepth;
    this.#values = new ValueReader(context, maxDepth);
    this.#quick = new QuickReader(maxDepth);
  }

  /** Returns the values. An {@link Unreadable} stands for each that cannot be decoded. @throws Error for other bytes */
  read(batch: Uint8Array): unknown[] {
    const reader = new ByteReader(batch, HEADER_BYTES);
    const end = reader.bytes.readUInt32BE(1);
    return reader.bytes[0] === TEXTS ? readTexts(reader.bytes, end) : this.#read(reader, end);
  }

  #read(reader: ByteReader, end: number): unknown[] {
    const { bytes } = reader;
    const keys = bytes.subarray(end);
    if (!keys.equals(this.#keys)) this.#learn(ownBytes([keys]));
    const values: unknown[] = [];
    while (reader.at < end) {
      const next = reader.block();
      // For a single value, neither reader is faster.
      const value = values.length === 0 ? UNREAD : this.#quick.read(bytes, reader.at, next);
      values.push(value === UNREAD ? this.#value(bytes, reader.at, next) : value);
      reader.at = next;
    }
    this.#quick.release();
    if (keys.length > MAX_KEY_BYTES) this.#learn(NO_KEYS);
    return values;
  }

  #learn(keys: Buffer<ArrayBuffer>): void {
    const shapes = JSON.parse(keys.toString());
    const learned = new ValueReader(this.#context, this.#maxDepth);
    learned.learn(shapes);
    this.#values = learned;
    this.#quick = new QuickReader(this.#maxDepth);
    this.#quick.learn(shapes);
    this.#keys = keys;
  }

  #value(bytes: Buffer, start: number, end: number): unknown {
    try {
      return this.#values.unpack(bytes, start, end);
    } catch (error) {
      return new Unreadable((error as Error).message);
    }
  }
}

function readTexts(bytes: Buffer, end: number): string[] {
  if (end > bytes.length) throw new Error("it is too short for its strings");
  const all = bytes.toString("utf8", end);
  const lengths = new DataView(bytes.buffer, bytes.byteOffset + HEADER_BYTES, end - HEADER_BYTES);
  const texts = new Array<string>(Math.floor(lengths.byteLength / LENGTH_BYTES));
  for (let index = 0, start = 0; index < texts.length; index++) {
    const next = start + lengths.getUint32(LENGTH_BYTES * index);
    texts[index] = all.slice(start, next);
    start = next;
  }
  return texts;
}
