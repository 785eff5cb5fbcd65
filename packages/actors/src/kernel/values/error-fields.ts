import { holesOf } from "./sparse-arrays.js";

/** Maximum size of all fields of one error, in characters. Each value counts as at least 8, and a hole in an array as 1. */
const MAX_SIZE = 16_384;
const MIN_SIZE = 8;
/** Maximum number of nested arrays and objects in one field. */
const MAX_DEPTH = 4;
/** Sent in their own places, or not at all. */
const NOT_FIELDS: ReadonlySet<string> = new Set(["name", "message", "stack", "cause"]);

/**
 * The own enumerable fields of an error that are plain data. A field that contains anything else is left out as a
 * whole: the errors of HTTP clients hold their request with its credentials, next to sockets and functions.
 */
export function plainFields(error: object): Record<string, unknown> {
  const fields: [string, unknown][] = [];
  let room = MAX_SIZE;
  if (Array.isArray(error) || ArrayBuffer.isView(error) || error instanceof String) return {};
  for (const key of Object.keys(error)) {
    const { value } = Object.getOwnPropertyDescriptor(error, key) ?? {};
    if (value === undefined || NOT_FIELDS.has(key)) continue;
    const left = roomAfter({ [key]: value }, room, MAX_DEPTH + 1);
    if (left < 0) continue;
    room = left;
    fields.push([key, value]);
  }
  return Object.fromEntries(fields);
}

/** Negative if the value is too large, too deep, or not plain data. */
function roomAfter(value: unknown, room: number, levels: number): number {
  if (typeof value === "string") return room - value.length;
  if (typeof value === "function" || typeof value === "symbol") return -1;
  let left = room - MIN_SIZE;
  if (typeof value !== "object" || value === null || value instanceof Date) return left;
  const prototype: object | null = Object.getPrototypeOf(value);
  // Also accepts the objects of another realm, as in Jest.
  const isPlain = Array.isArray(value) ? value.length < room : Object.getPrototypeOf(prototype ?? {}) === null;
  if (levels === 0 || !(isPlain || prototype === null)) return -1;
  if (Array.isArray(value)) left -= holesOf(value);
  for (const key of Object.keys(value)) {
    const property = Object.getOwnPropertyDescriptor(value, key);
    if (left < 0 || key === "__proto__" || property?.get !== undefined) return -1;
    left = roomAfter(property?.value, roomAfter(key, left, 0), levels - 1);
  }
  return left;
}
