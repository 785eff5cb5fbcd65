/**
 * Estimates the heap that an instance takes. The sizes are those of V8 on 64 bits;
 * `npm run bench -- store --only memory` checks them.
 */
import type { Contents } from "../gate/contents.js";

/** The heap that Rollcall's own objects take for each stored instance, in bytes. */
const INSTANCE_BYTES = 1_900;
/** The further heap that an instance takes from its first list, send or idempotency key on, in bytes. */
const SECTIONS_BYTES = 2_900;
const ENTRY_BYTES = { value: 60, alarm: 130 };
/**
 * Up to this number of properties, an object is assumed to share its keys with similar objects. V8 usually keeps a
 * larger object as a hash table with keys of its own, which takes more memory.
 */
const SHAPED_MEMBERS = 24;
/** The heap of an instance's contents is measured again when the size of their JSON has changed by this share. */
const REMEASURE = 1 / 8;

/**
 * The bytes of heap that an instance takes apart from its data. They are more once it uses lists, sends or idempotency
 * keys. The name counts twice, since it is also the key.
 */
export function overheadOf(name: string, { sections }: Contents): number {
  return INSTANCE_BYTES + 2 * name.length + (sections === undefined ? 0 : SECTIONS_BYTES);
}

/**
 * Estimates the heap that the values, alarms and lists of one instance take. Walking all values at each write would be
 * slow, so the estimate follows the size of their JSON, and is corrected only after larger changes.
 */
export class Footprint {
  /** The cheap estimate at the last full measurement, in bytes: the JSON of the values, and a fixed size per alarm. */
  #known = 0;
  /** By how many bytes the last full measurement exceeded the cheap estimate. Added to each later estimate. */
  #extra = 0;

  of(contents: Contents): number {
    const { alarms, bytes, sectionBytes, sections } = contents;
    const known = bytes + alarms.size * ENTRY_BYTES.alarm;
    if (Math.abs(known - this.#known) > REMEASURE * this.#known)
      [this.#known, this.#extra] = [known, measure(contents) - known];
    // Count the lists a second time. They are strings of JSON, with up to two bytes for each character, and
    // `sectionBytes` has counted only one byte.
    return known + this.#extra + sectionBytes + (sections?.lists.bytes ?? 0);
  }
}

function measure({ alarms, values }: Contents): number {
  let bytes = 0;
  for (const [name, { stored }] of values) bytes += ENTRY_BYTES.value + heapOf(name) + heapOf(stored);
  for (const name of alarms.keys()) bytes += ENTRY_BYTES.alarm + heapOf(name);
  return bytes;
}

/** Estimates the heap that a JSON value takes, without the pointer to the value. */
function heapOf(value: unknown): number {
  if (typeof value === "string") return 20 + value.length * (/[\u0100-\uffff]/.test(value) ? 2 : 1);
  if (typeof value === "number") return (value | 0) === value ? 0 : 16;
  if (typeof value !== "object" || value === null) return 0;
  if (Array.isArray(value)) return value.reduce<number>((sum, each) => sum + 8 + heapOf(each), 48);
  const keys = Object.keys(value);
  let bytes = 24 + 8 * Math.max(keys.length, 4);
  for (const key of keys)
    bytes += heapOf(Reflect.get(value, key)) + (keys.length > SHAPED_MEMBERS ? 48 + heapOf(key) : 0);
  return bytes;
}
