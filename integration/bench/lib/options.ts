/** The kinds of options that benchmarks declare. Help and validation follow from the declaration. */

export interface Option<Value> {
  readonly type: "string" | "boolean";
  readonly about: string;
  /** The accepted values, for the help and for errors. */
  readonly takes?: string;
  /** @throws if the value is not accepted */
  read(given: string | undefined, isQuick: boolean): Value;
}

interface Range<Value> {
  readonly usual: Value;
  /** The default with `--quick`. Default: the usual one. */
  readonly quick?: Value;
  /** Default: 1. */
  readonly least?: number;
  readonly most?: number;
  /** Accepts 0 besides the range, which skips a measurement. */
  readonly canSkip?: boolean;
  readonly hasFractions?: boolean;
}

export function flag(about: string): Option<boolean> {
  return { type: "boolean", about, read: (given) => given !== undefined };
}

export function number(about: string, range: Range<number>): Option<number> {
  return numeric(about, range, (given) => toNumber(given, range));
}

/** Numbers separated by commas. */
export function numbers(about: string, range: Range<number[]>): Option<number[]> {
  return numeric(about, range, (given) => given.split(",").map((part) => toNumber(part, range)));
}

export function oneOf<const Name extends string>(about: string, names: readonly Name[]): Option<Name | undefined> {
  const read = (given?: string) => (given === undefined ? undefined : toName(given, names));
  return { type: "string", about, takes: `one of: ${names.join(", ")}`, read };
}

/** Names separated by commas. */
export function someOf<Name extends string>(about: string, names: readonly Name[]): Option<Name[] | undefined> {
  const read = (given?: string) => given?.split(",").map((part) => toName(part, names));
  return { type: "string", about, takes: `some of: ${names.join(", ")}`, read };
}

export function pattern(about: string): Option<RegExp | undefined> {
  const read = (given?: string) => (given === undefined ? undefined : new RegExp(given));
  return { type: "string", about, takes: "a regular expression", read };
}

export function required<Value>(option: Option<Value | undefined>): Option<Value> {
  return { ...option, read: (given = "", isQuick) => option.read(given, isQuick) as Value };
}

function numeric<Value>(about: string, range: Range<Value>, parse: (given: string) => Value): Option<Value> {
  const { usual, quick = usual, least = 1, most, canSkip, hasFractions } = range;
  const bounds = most === undefined ? `from ${least}` : `from ${least} to ${most}`;
  return {
    type: "string",
    about: `${about} (default: ${usual}${quick === usual ? "" : `; with --quick: ${quick}`})`,
    takes: `${hasFractions ? "numbers" : "whole numbers"} ${bounds}${canSkip ? ", or 0 to skip" : ""}`,
    read: (given, isQuick) => (given === undefined ? (isQuick ? quick : usual) : parse(given)),
  };
}

function toNumber(given: string, { least = 1, most = Infinity, canSkip, hasFractions }: Range<unknown>): number {
  const value = given === "" ? Number.NaN : Number(given);
  if (value === 0 && canSkip) return value;
  const isNumber = hasFractions ? Number.isFinite(value) : Number.isInteger(value);
  if (!isNumber || value < least || value > most) throw new RangeError(`"${given}" is not among them`);
  return value;
}

function toName<Name extends string>(given: string, names: readonly Name[]): Name {
  const name = names.find((each) => each === given);
  if (name === undefined) throw new RangeError(`"${given}" is not among them`);
  return name;
}
