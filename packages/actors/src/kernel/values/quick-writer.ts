import type { ByteWriter } from "./bytes.js";

/** The first bytes of MessagePack's types. Short strings, short arrays and shapes add a number to theirs. */
export const TOKEN = Object.freeze({
  shape: 0x40,
  shortArray: 0x90,
  shortString: 0xa0,
  null: 0xc0,
  false: 0xc2,
  true: 0xc3,
  float64: 0xcb,
  uint8: 0xcc,
  uint16: 0xcd,
  uint32: 0xce,
  int8: 0xd0,
  int16: 0xd1,
  int32: 0xd2,
  /** With two zeros after it: undefined. */
  extension: 0xd4,
  string8: 0xd9,
  string16: 0xda,
  array16: 0xdc,
  negative: 0xe0,
});

/** The shapes whose number takes one byte, and the levels of a value, beyond which msgpackr has to take over. */
export const QUICK_SHAPES = 32;
export const QUICK_LEVELS = 8;
/** After a value that needs msgpackr, so many more go there directly. The values of one batch are mostly alike. */
export const SKIPPED_VALUES = 16;

/** Larger values gain nothing. In bytes. */
const MAX_BYTES = 2_048;
/** A number or a short string needs no check of its size. */
const SPARE_BYTES = 64;
/** So few bytes are copied faster by a loop than by native code. */
const LOOPED_BYTES = 8;
/** In place of a position: the value needs msgpackr. */
const UNFIT = MAX_BYTES + 1;

const bytes = Buffer.allocUnsafeSlow(MAX_BYTES + SPARE_BYTES);
const view = new DataView(bytes.buffer);
/** Views of the first bytes, by size. Making a view takes longer than copying it. */
const prefixes = new Array<Buffer | undefined>(MAX_BYTES + 1);
/** A getter of the value can publish. */
let isInUse = false;

/** The shapes that begin with the same keys. */
class Branch {
  /** Of the shape that ends here; 0 if there is none. */
  token = 0;
  readonly next = new Map<string, Branch>();
  /** The last successful lookup in {@link next}. */
  lastKey: string | undefined;
  last: Branch | undefined;
}

/**
 * Encodes small, plain data of known shapes to the same bytes as a `ValueWriter`. msgpackr takes longer to start than
 * such a value needs.
 *
 * With msgpackr in place of this class and `QuickReader`, two processes on an idle machine make 34 to 41 % fewer calls
 * a second, with 1,024 or 64 calls in flight, and a topic carries 28 % fewer messages. The values of that measurement
 * were objects of five fields, and both builds took turns in one run.
 */
export class QuickWriter {
  readonly #root = new Branch();
  #shapes = 0;
  #skipped = 0;

  /** @param shapes all new shapes of the `ValueWriter`, in order */
  learn(shapes: readonly (readonly string[])[]): void {
    this.#skipped = 0;
    for (const keys of shapes.slice(0, QUICK_SHAPES - this.#shapes)) {
      let branch = this.#root;
      for (const key of keys) {
        const next = branch.next.getOrInsertComputed(key, () => new Branch());
        branch = next;
      }
      branch.token = TOKEN.shape + this.#shapes++;
    }
  }

  /** Encodes a value for {@link writeEncoded}. @returns its size in bytes; infinite if it needs msgpackr */
  encode(value: unknown): number {
    if (isInUse) return Number.POSITIVE_INFINITY;
    if (this.#skipped > 0 && typeof value === "object") {
      this.#skipped--;
      return Number.POSITIVE_INFINITY;
    }
    let end = UNFIT;
    isInUse = true;
    try {
      end = this.#value(value, 0, QUICK_LEVELS);
    } catch {
      // A getter has thrown. The caller passes the value to msgpackr, which reports that with the name of the field.
    }
    isInUse = false;
    if (end <= MAX_BYTES) return end;
    this.#skipped = SKIPPED_VALUES;
    return Number.POSITIVE_INFINITY;
  }

  /** @returns the position after the value */
  #value(value: unknown, at: number, levels: number): number {
    if (at > MAX_BYTES) return UNFIT;
    if (typeof value === "string") return writeString(value, at);
    if (typeof value === "number") return writeNumber(value, at);
    if (typeof value === "boolean") return writeToken(value ? TOKEN.true : TOKEN.false, at);
    if (value === null) return writeToken(TOKEN.null, at);
    if (value === undefined) return write16(TOKEN.extension, 0, at);
    if (typeof value !== "object" || levels === 0) return UNFIT;
    if (value.constructor === Object) return this.#object(value as Record<string, unknown>, at, levels - 1);
    return value.constructor === Array ? this.#array(value as unknown[], at, levels - 1) : UNFIT;
  }

  #object(object: Record<string, unknown>, start: number, levels: number): number {
    let branch = this.#root;
    let at = start + 1;
    for (const key in object) {
      if (branch.lastKey !== key) {
        const next = branch.next.get(key);
        // An unknown key is not remembered, because it can have any size.
        if (next === undefined) return UNFIT;
        branch.lastKey = key;
        branch.last = next;
      }
      // biome-ignore lint/suspicious/noPrototypeBuiltins: V8 removes this check from the loop, but not Object.hasOwn
      if (!Object.prototype.hasOwnProperty.call(object, key)) return UNFIT;
      branch = branch.last as Branch;
      const field = object[key];
      // V8 does not inline the recursive call.
      if (at > MAX_BYTES) return UNFIT;
      if (typeof field === "string") at = writeString(field, at);
      else at = typeof field === "number" ? writeNumber(field, at) : this.#value(field, at, levels);
    }
    bytes[start] = branch.token;
    return branch.token === 0 ? UNFIT : at;
  }

  #array(array: readonly unknown[], start: number, levels: number): number {
    const { length } = array;
    if (!(length <= MAX_BYTES)) return UNFIT;
    let at = length < 16 ? writeToken(TOKEN.shortArray + length, start) : write16(TOKEN.array16, length, start);
    for (let index = 0; index < length && at <= MAX_BYTES; index++) at = this.#value(array[index], at, levels);
    return at;
  }
}

/** Where the value that was encoded last is, until the next one is encoded. */
export function lastEncoded(size: number): { bytes: Buffer; start: number; end: number } {
  return { bytes, start: 0, end: size };
}

/** Writes the value that was encoded last as a block. */
export function writeEncoded(writer: ByteWriter, size: number): void {
  writer.reserve(8 + size);
  writer.number(size);
  const { bytes: target, length } = writer;
  const source = bytes;
  if (size > LOOPED_BYTES) {
    prefixes[size] ??= source.subarray(0, size);
    target.set(prefixes[size], length);
  } else for (let index = 0; index < size; index++) target[length + index] = source[index] as number;
  writer.length += size;
}

function writeString(string: string, start: number): number {
  const { length } = string;
  if (length < 32) {
    const target = bytes;
    let all = 0;
    for (let index = 0; index < length; index++) {
      const unit = string.charCodeAt(index);
      all |= unit;
      target[start + 1 + index] = unit;
    }
    if (all < 128) return writeToken(TOKEN.shortString + length, start) + length;
  }
  if (start + length > MAX_BYTES || !string.isWellFormed()) return UNFIT;
  const size = Buffer.byteLength(string);
  let at: number;
  if (size < 32) at = writeToken(TOKEN.shortString + size, start);
  else at = size < 0x100 ? write8(TOKEN.string8, size, start) : write16(TOKEN.string16, size, start);
  return at + size > MAX_BYTES ? UNFIT : at + bytes.write(string, at);
}

function writeNumber(number: number, at: number): number {
  if (number >>> 0 === number) {
    if (number < TOKEN.shape) return writeToken(number, at);
    if (number < 0x100) return write8(TOKEN.uint8, number, at);
    return number < 0x10000 ? write16(TOKEN.uint16, number, at) : write32(TOKEN.uint32, number, at);
  }
  if (number >> 0 === number) {
    if (number >= -0x20) return writeToken(0x100 + number, at);
    if (number >= -0x80) return write8(TOKEN.int8, number, at);
    return number >= -0x8000 ? write16(TOKEN.int16, number, at) : write32(TOKEN.int32, number, at);
  }
  view.setFloat64(writeToken(TOKEN.float64, at), number);
  return at + 9;
}

function writeToken(token: number, at: number): number {
  bytes[at] = token;
  return at + 1;
}

function write8(token: number, number: number, at: number): number {
  bytes[writeToken(token, at)] = number;
  return at + 2;
}

function write16(token: number, number: number, at: number): number {
  view.setUint16(writeToken(token, at), number);
  return at + 3;
}

function write32(token: number, number: number, at: number): number {
  view.setUint32(writeToken(token, at), number);
  return at + 5;
}
