/** The values, keys and names that the shop stores. Fixtures rest on them, so change none. */

export class Money {
  readonly cents: bigint;

  constructor(cents: bigint) {
    this.cents = cents;
  }
}

const TYPED_ARRAYS = [
  ...[Int8Array, Uint8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array],
  ...[Float32Array, Float64Array],
];

/** One value of each type in docs/reference/stored-form.md, except for references, by the name under which it is stored. */
export const VALUES: Readonly<Record<string, unknown>> = {
  json: { text: 'Zoë 🛒 "\\\n', numbers: [0, -1.5, 1e21], isNew: true, nothing: null },
  unusualText: "\0 \ud800 \uffff",
  undefined: [undefined, { missing: undefined }],
  numbers: [Number.NaN, Infinity, -Infinity, -0],
  bigint: -(2n ** 70n),
  dates: [new Date(1e12), new Date(Number.NaN)],
  pattern: /ü+\/\d/giu,
  map: new Map<unknown, unknown>([
    [1, 0.5],
    ["at", new Date(0)],
  ]),
  set: new Set(["ü", 2n]),
  buffer: Buffer.from([0, 255]),
  views: [Uint8Array.of(1, 2).buffer, new DataView(Uint8Array.of(3, 4).buffer)],
  typedArrays: [...TYPED_ARRAYS.map((type) => new type([1, 100])), BigInt64Array.of(-1n), BigUint64Array.of(1n)],
  error: new AggregateError([new TypeError("first")], "several", { cause: new Error("the cause") }),
  errorWithCode: Object.assign(new RangeError("not enough money"), { code: "NO_FUNDS" }),
  registered: new Money(250n),
  dollar: { $: "Date", value: "only data" },
  __keys__: { __keys__: ["a"], constructor: 1, prototype: 2 },
  constructor: "only a name",
};

const ZONED = Temporal.ZonedDateTime.from("2030-10-27T02:30:00.123456789+01:00[Europe/Berlin]");

/** One value of each class of `Temporal`, and a `Float16Array`. The shop lacks them, because earlier commits refuse them. */
export const TEMPORAL_VALUES: readonly object[] = [
  ZONED,
  ZONED.withCalendar("japanese"),
  ZONED.toInstant(),
  ZONED.toPlainDateTime(),
  ZONED.toPlainTime(),
  ZONED.toPlainDate(),
  ZONED.toPlainDate().withCalendar("hebrew"),
  ZONED.toPlainDate().toPlainMonthDay(),
  ZONED.toPlainDate().toPlainYearMonth(),
  new Temporal.Duration(-1, -2, -3, -4, -5, -6, -7, -1_500, -9, -10),
  Float16Array.of(1.5, -2),
];

/** Keys that a store escapes, or that look like names of Rollcall or of JavaScript. */
export const KEYS = ["Zoë/1", "a\0b", "\uffff2a", "__keys__", "__proto__", "$pattern:a", "$entity.wallet.*"];

/** A value as JSON that shows its types, so that a fixture can hold it without the help of Rollcall. */
export function show(value: unknown): unknown {
  if (value === null || typeof value === "string" || typeof value === "boolean") return value;
  if (Object.is(value, -0)) return "number -0";
  if (typeof value !== "object") return Number.isFinite(value) ? value : `${typeof value} ${value}`;
  if (Array.isArray(value)) return value.map(show);
  const type = Object.getPrototypeOf(value)?.constructor.name;
  if (value instanceof Date) return `${type} ${value.toJSON()}`;
  if (value instanceof Temporal.Duration) return `${type} ${value} with ${value.milliseconds} ms`;
  if (String(Reflect.get(value, Symbol.toStringTag)).startsWith("Temporal.")) return `${type} ${value}`;
  if (value instanceof RegExp) return `${type} ${value}`;
  if (value instanceof ArrayBuffer) return `${type} ${new Uint8Array(value)}`;
  if (value instanceof DataView) return `${type} ${new Uint8Array(value.buffer, value.byteOffset, value.byteLength)}`;
  if (ArrayBuffer.isView(value)) return `${type} ${[...(value as Uint8Array)]}`;
  if (value instanceof Map || value instanceof Set) return { [type]: [...value].map(show) };
  const fields: [string, unknown][] =
    value instanceof Error
      ? ["name", "message", "cause", "errors", "code"].flatMap((name) =>
          name in value ? [[name, Object(value)[name]]] : [],
        )
      : Object.entries(value);
  const shown = Object.fromEntries(fields.map(([name, field]) => [name, show(field)]));
  return type === "Object" ? shown : { [value instanceof Error ? "Error" : type]: shown };
}
