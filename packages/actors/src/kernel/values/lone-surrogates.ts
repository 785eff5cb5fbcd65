import { isActorRef } from "../definition/reference.js";
import type { WireContext } from "../definition/wire-types.js";
import { builtInTypeOf, codeOf } from "./built-in-types.js";
import { hasToJson, isBinary, sendable, Tagged } from "./special-values.js";

/** U+FFFD, which UTF-8 has in place of a lone surrogate. */
const REPLACEMENT = Buffer.from("\ufffd");
/** Up to this size, a loop is faster than a call of native code. In bytes. */
const SHORT_BYTES = 128;

/** Whether an encoded value may have lost a lone surrogate. */
export function hasReplacement(bytes: Buffer, start: number, end: number): boolean {
  if (end - start > SHORT_BYTES) return bytes.subarray(start, end).includes(REPLACEMENT);
  for (let at = start; at < end - 2; at++) {
    if (bytes[at] === 0xef && bytes[at + 1] === 0xbf && bytes[at + 2] === 0xbd) return true;
  }
  return false;
}

/** What is sent for a string so that it keeps its lone surrogates: the string itself if it has none. */
export function exactString(string: string): string | Tagged {
  return string.isWellFormed() ? string : new Tagged([null, string, Buffer.from(string, "utf16le")]);
}

/**
 * What is sent for a value so that its strings keep their lone surrogates: the value itself if it has none. The value must
 * be sendable. `ShapeTable` takes care of the keys of objects.
 *
 * Each level takes only one frame of the stack, so that no value is too deep for this function alone.
 */
export function withExactStrings(value: unknown, context: WireContext): unknown {
  if (typeof value === "string") return exactString(value);
  const parted = typeof value === "object" && value !== null ? partsOf(value, context) : undefined;
  if (parted === undefined) return value;
  const { parts } = parted;
  let hasChanged = false;
  for (let at = 0; at < parts.length; at++) {
    const exact = withExactStrings(parts[at], context);
    hasChanged ||= !Object.is(exact, parts[at]);
    parts[at] = exact;
  }
  return hasChanged ? parted.make(parts) : value;
}

interface Parted {
  /** The values in an object, in a new array. */
  readonly parts: unknown[];
  /** Makes what is sent in place of the object. */
  make(parts: unknown[]): unknown;
}

const only = (part: unknown): Parted => ({ parts: [part], make: ([exact]) => exact });

/** Undefined if the object contains no strings. */
function partsOf(value: object, context: WireContext): Parted | undefined {
  if (isActorRef(value) || isBinary(value)) return undefined;
  const type = context.types.of(value);
  if (type !== undefined) return { parts: [type.encode(value)], make: ([wire]) => new Tagged([type.name, wire]) };
  if (Array.isArray(value)) return { parts: Array.from(value), make: (exact) => exact };
  const isPlain = value.constructor === Object;
  const sent = isPlain ? value : sendable(value);
  if (sent !== value) {
    // `sendable` copies each Map, so its result must not return to it.
    return sent instanceof Map
      ? { parts: [...sent], make: (exact) => new Map(exact as [unknown, unknown][]) }
      : only(sent);
  }
  // Like msgpackr, use the `toJSON` of a subclass, but not that of a built-in class itself.
  const isBuiltIn = isPlain || value.constructor === builtInTypeOf(value)?.Class;
  const json = !isBuiltIn && hasToJson(value) && value.toJSON !== Date.prototype.toJSON ? value.toJSON() : value;
  if (json !== value) return only(json);
  if (value instanceof Set) return { parts: [...value], make: (exact) => new Set(exact) };
  if (value instanceof Error) return partsOfError(value);
  if (value instanceof Date || value instanceof RegExp) return undefined;
  const keys = Object.keys(value);
  return { parts: Object.values(value), make: (exact) => Object.fromEntries(keys.map((key, at) => [key, exact[at]])) };
}

function partsOfError(error: Error): Parted {
  const errors = error instanceof AggregateError ? error.errors : undefined;
  return {
    parts: [error.name, error.message, error.cause, errors],
    make: ([name, message, cause, exact]) =>
      Object.assign(
        errors ? new AggregateError([]) : new Error(),
        { name, message, cause, code: codeOf(error) },
        errors && { errors: exact },
      ),
  };
}
