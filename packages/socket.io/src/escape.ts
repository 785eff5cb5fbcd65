import type { ActorServices } from "@rollcall/cluster/internal";

/** Precedes keys that the codec of nodes refuses or misreads, and keys that begin with it. */
const MARK = "\0";
/** The only key of an object that stands for a value in JSON. */
const JSON_KEY = `${MARK}json`;
/** In place of a value that JSON omits, such as a function. */
const OMITTED = Symbol("omitted");

type Codec = Pick<ActorServices, "codec" | "unpack">;

/** A value of `Temporal` is a string for all receivers of a message, because a browser gets it as JSON. */
export const pack = ({ codec }: Codec, value: unknown): Uint8Array => codec.packWithTemporalAsStrings(value);

/** Whether the codec of nodes refuses or misreads an object with this key. */
export function isSpecialKey(key: string): boolean {
  return key === "__proto__" || key === "constructor";
}

/** Whether this is an object without a class. */
export function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/**
 * Copies a value that the codec of nodes refuses, so that it accepts the copy. Only the parts that are in the way
 * change: they travel as JSON, like all values with the Redis adapter. {@link unescaped} is the inverse.
 *
 * @param onLoss JSON cannot hold a part either, so it is omitted. Gets a `RangeError` if the part is nested too deeply
 */
export function escaped(root: object, codec: Codec, maxDepth: number, onLoss: (error: unknown) => void): object {
  const open = new Set<object>();
  let hasCycle = false;

  const asJson = (value: unknown): unknown => {
    try {
      const json = JSON.stringify(value) as string | undefined;
      return json === undefined ? OMITTED : { [JSON_KEY]: json };
    } catch (error) {
      onLoss(error);
      return OMITTED;
    }
  };

  const copy = (value: unknown, depth: number): unknown => {
    if (typeof value === "function" || typeof value === "symbol") return OMITTED;
    if (typeof value === "string" && !value.isWellFormed()) return asJson(value);
    if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
    if (depth >= maxDepth) return asJson(value);
    if (!Array.isArray(value) && !isPlain(value)) return isSendable(codec, value, depth) ? value : asJson(value);
    if (typeof Reflect.get(value, "toJSON") === "function") return asJson(value);
    if (open.has(value)) {
      hasCycle = true;
      onLoss(new TypeError("a value contains itself"));
      return OMITTED;
    }
    open.add(value);
    const copied = Array.isArray(value) ? copyElements(value, depth + 1) : copyFields(value, depth + 1);
    // The number of paths through a graph with cycles can be exponential.
    if (!hasCycle) open.delete(value);
    return copied;
  };

  const copyElements = (value: readonly unknown[], depth: number) =>
    value.map((element) => copy(element, depth)).map((element) => (element === OMITTED ? null : element));

  const copyFields = (value: object, depth: number) =>
    Object.fromEntries(
      Object.entries(value)
        .map(([key, field]) => [isSpecialKey(key) || key.startsWith(MARK) ? MARK + key : key, copy(field, depth)])
        .filter(([, field]) => field !== OMITTED),
    ) as object;

  return copyFields(root, 2);
}

/** Restores what {@link escaped} has changed. A key `__proto__` becomes an own property, as with `JSON.parse`. */
export function unescaped(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(unescaped);
  if (typeof value !== "object" || value === null || !isPlain(value)) return value;
  const json: unknown = Reflect.get(value, JSON_KEY);
  if (typeof json === "string") return JSON.parse(json);
  return Object.fromEntries(
    Object.entries(value).map(([key, field]) => [key.startsWith(MARK) ? key.slice(1) : key, unescaped(field)]),
  );
}

/** Whether other nodes can read an object at this depth of a message, and {@link unescaped} leaves it alone. */
function isSendable(codec: Codec, value: object, depth: number): boolean {
  let nested: unknown = value;
  for (let level = 1; level < depth; level++) nested = [nested];
  const read = readable(codec, nested)?.value;
  if (read === undefined) return false;
  const [arrived] = (read as unknown[]).flat(depth - 2);
  return !hasMark(arrived);
}

function hasMark(value: unknown): boolean {
  if (typeof value !== "object" || value === null || !(Array.isArray(value) || isPlain(value))) return false;
  return Object.entries(value).some(([key, field]) => key.startsWith(MARK) || hasMark(field));
}

/** Packs a value and reads it again, because only the reader checks the depth. Undefined if the codec refuses it. */
export function readable(codec: Codec, value: unknown): { packed: Uint8Array; value: unknown } | undefined {
  try {
    const packed = pack(codec, value);
    return { packed, value: codec.unpack(packed) };
  } catch {
    return undefined;
  }
}
