import { wireTypeOf } from "../errors/error-registration.js";

/**
 * The entries of `settings.actors.types` for the classes that programs most often try to send, as
 * docs/actors/basics.md shows them. Each class is recognised by the mark that its library uses, because a bundler can
 * change its name.
 */
const COMMON_TYPES: readonly (readonly [isOf: (value: object) => boolean, entry: string])[] = [
  [
    (value) => Reflect.get(value, "_bsontype") === "ObjectId",
    'wireType({ name: "ObjectId", class: ObjectId, encode: String, decode: (hex) => new ObjectId(hex) })',
  ],
  [
    (value) => value instanceof URL,
    'wireType({ name: "URL", class: URL, encode: String, decode: (href) => new URL(href) })',
  ],
  [
    (value) => Reflect.get(value, "toStringTag") === "[object Decimal]",
    'wireType({ name: "Decimal", class: Decimal, encode: String, decode: (digits) => new Decimal(digits) })',
  ],
  [
    (value) => Reflect.get(value, "$isDayjsObject") === true,
    'wireType({ name: "Dayjs", class: dayjs().constructor as typeof dayjs.Dayjs, encode: Number, decode: (ms) => dayjs(ms) })',
  ],
];

/** The entry of `settings.actors.types` that would let an object keep its class, as source code for a message. */
export function entryFor(value: object, className: string): string {
  return COMMON_TYPES.find(([isOf]) => isOf(value))?.[1] ?? wireTypeOf(className);
}
