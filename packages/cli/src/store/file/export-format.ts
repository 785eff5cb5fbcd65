/** The lines of an export: a header, one line for each record, and a trailer. The README describes them. */
import type { StoredAlarm } from "@rollcall/core/store";
import { bytesOf, type Entry, isDataType, isEmpty, SYSTEM, typeIn } from "../records/stored-form.js";

/** The value of `export` in a header. */
export const MARK = "rollcall-store";
const FORMAT = 1;

export interface Header {
  readonly system: string;
  readonly types: readonly string[];
  /** The system had no other types. */
  readonly isWhole: boolean;
}

/** The content of the trailer. `bytes` also shows characters that a shell or an editor has converted. */
export interface Totals {
  records: number;
  alarms: number;
  bytes: number;
}

type Fields = Readonly<Record<string, unknown>>;

/** Why a line cannot be used. The message continues "line 7". */
export class LineError extends Error {}

export const noTotals = (): Totals => ({ records: 0, alarms: 0, bytes: 0 });

export function addTo(totals: Totals, entry: Entry): void {
  totals.records++;
  totals.alarms += entry.alarms.length;
  totals.bytes += bytesOf(entry);
}

const line = (fields: object) => `${JSON.stringify(fields)}\n`;

export const headerLine = (header: Header, startedAt: Date) =>
  line({ export: MARK, format: FORMAT, ...header, startedAt });

export const trailerLine = (totals: Totals) => line({ end: totals });

export function recordLine({ alarms, collection, key, state }: Entry): string {
  const sorted = alarms.map(({ at, name }) => ({ name, at })).sort((one, other) => (one.name < other.name ? -1 : 1));
  return line({ type: typeIn(collection), key, state, alarms: sorted });
}

/** @throws LineError */
export function parseLine(text: string): Fields {
  try {
    return Object(JSON.parse(text));
  } catch {
    // The message of the parser would quote the data.
    throw new LineError("is not a complete JSON value. The file may be truncated or reformatted; export it again");
  }
}

/** @throws LineError */
export function readHeader({ export: mark, format, isWhole, system, types }: Fields): Header {
  need(mark === MARK, "is not the header that rollcall store export writes. Check the name of the file");
  need(!(Number(format) > FORMAT), `has the format ${Number(format)}. Upgrade @rollcall/cli to read it`);
  const hasTypes = Array.isArray(types) && types.every((type) => typeof type === "string" && isDataType(type));
  need(
    format === FORMAT && typeof system === "string" && SYSTEM.test(system) && hasTypes && typeof isWhole === "boolean",
    "is a damaged header. It needs format, system, types and isWhole",
  );
  return { system, types, isWhole };
}

/** @param system the one to import into @throws LineError */
export function readRecord({ alarms, key, state, type }: Fields, types: ReadonlySet<unknown>, system: string): Entry {
  need(types.has(type), "has no type that the header lists");
  need(isText(key), `needs a key that is ${TEXT}`);
  need(state === null || isText(state), `needs a state that is null, or ${TEXT}`);
  need(Array.isArray(alarms) && alarms.every(isAlarm), "needs alarms: a list of { name, at }, with at in milliseconds");
  need(
    alarms.length < 2 || new Set(alarms.map(({ name }) => name)).size === alarms.length,
    "has two alarms of one name",
  );
  need(!isEmpty({ state, alarms }), "has neither a state nor alarms. Delete it");
  return { collection: `${system}/${type}`, key, state, alarms: alarms.map(({ at, name }) => ({ name, at })) };
}

/** @throws LineError */
export function checkTrailer({ end }: Fields, found: Totals): void {
  const stated = Object(end) as Fields;
  const wrong = Object.entries(found).find(([name, value]) => stated[name] !== value);
  if (wrong === undefined) return;
  const [name, value] = wrong;
  const cause = name === "bytes" ? "Its text was changed, perhaps by a shell: export with --file" : "Export it again";
  const edited = `If you have edited it, make this line ${trailerLine(found).trim()}`;
  throw new LineError(`counts ${Number(stated[name])} ${name}, but the file has ${value}. ${cause}. ${edited}`);
}

const TEXT = "a string without U+0000 and lone surrogates";

function isText(value: unknown): value is string {
  return typeof value === "string" && !/[\0\p{Surrogate}]/u.test(value);
}

function isAlarm(alarm: Fields | null): alarm is Fields & StoredAlarm {
  return isText(alarm?.name) && Number.isSafeInteger(alarm.at);
}

function need(condition: boolean, otherwise: string): asserts condition {
  if (!condition) throw new LineError(otherwise);
}
