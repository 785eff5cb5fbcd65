import { inspect, isDeepStrictEqual } from "node:util";
import type { DueAlarm, DueQuery, RecordId, RecordWrite, Store, StoredRecord } from "@rollcall/core/store";
import { check, fail } from "../../verdict.js";

/** The collection and key of most cases. */
const COLLECTION = "shop/cart";
export const KEY = "alice";
/** A time in 2027. It needs more than 32 bits. */
export const AT = 1_800_000_000_000;
const ALL_SHARDS: readonly number[] = Array.from({ length: 1_024 }, (_, shard) => shard);

/** The state and alarms of a record, with the times by name. */
export interface Content {
  readonly state: string | null;
  readonly alarms: Readonly<Record<string, number>>;
}

/** A write without its version. Default: {@link KEY} in shard 0, and no change. */
export interface Change extends Partial<Omit<RecordWrite, "alarms" | "version">> {
  readonly alarms?: Readonly<Record<string, number | null>>;
}

export const EMPTY: Content = { state: null, alarms: {} };

export function idOf({ collection = COLLECTION, key = KEY }: Change = {}): RecordId {
  return { collection, key };
}

export function writeOf(version: number, change: Change = {}): RecordWrite {
  const alarms = Object.entries(change.alarms ?? {}).map(([name, at]) => ({ name, at }));
  return { shard: 0, ...change, ...idOf(change), version, alarms };
}

export function contentOf({ alarms, state }: StoredRecord): Content {
  const times = Object.fromEntries(alarms.map(({ at, name }) => [name, at]));
  check(Object.keys(times).length === alarms.length, `a name occurs twice in ${brief(alarms)}: replace the alarm.`);
  return { state, alarms: times };
}

/** Keys that have the same order in every collation. */
export function numbered(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `k${String(index).padStart(4, "0")}`);
}

/** Fails the case unless both are deeply equal. Of two arrays, it shows the first difference. */
export function same(actual: unknown, expected: unknown, what: string, advice: string): void {
  if (isDeepStrictEqual(actual, expected)) return;
  if (Array.isArray(actual) && Array.isArray(expected) && actual.length === expected.length) {
    for (const [index, entry] of actual.entries()) same(entry, expected[index], `${what}, at ${index},`, advice);
  }
  fail(`${what} gave ${brief(actual)} instead of ${brief(expected)}: ${advice}.`);
}

function brief(value: unknown): string {
  return inspect(value, { breakLength: Infinity, compact: true, depth: 3, maxArrayLength: 8, maxStringLength: 60 });
}

export async function claimAll(store: Store, changes: readonly Change[]): Promise<readonly StoredRecord[]> {
  const records = await store.claim(changes.map((change) => idOf(change)));
  same(records.length, changes.length, "the length of the result of claim", "return one record for each id");
  for (const { version } of records) {
    check(Number.isSafeInteger(version), `claim gave the version ${brief(version)}: return a safe integer.`);
  }
  return records;
}

/** Claims one record, and returns its version. */
export async function claim(store: Store, id: Change = {}): Promise<number> {
  return ((await claimAll(store, [id]))[0] as StoredRecord).version;
}

/** Claims records, and returns a write with the current version for each. */
export async function prepare(store: Store, changes: readonly Change[]): Promise<RecordWrite[]> {
  return (await claimAll(store, changes)).map(({ version }, index) => writeOf(version, changes[index]));
}

/** Commits writes that have to succeed. */
export async function commit(store: Store, ...writes: readonly RecordWrite[]): Promise<void> {
  const expected = writes.map(() => "ok");
  same(await store.commit(writes), expected, "commit", "apply a write that has the version of its record");
}

/** Claims records and changes them. */
export async function put(store: Store, ...changes: readonly Change[]): Promise<void> {
  await commit(store, ...(await prepare(store, changes)));
}

/** Claims records, and returns their contents. */
export async function read(store: Store, ids: readonly Change[] = [{}]): Promise<Content[]> {
  return (await claimAll(store, ids)).map(contentOf);
}

/** Checks the content of the record of {@link KEY}, which claims it. */
export async function holds(store: Store, expected: Content, advice: string): Promise<void> {
  same((await read(store))[0], expected, "claim", advice);
}

export async function dueOf(store: Store, query: Partial<DueQuery> = {}): Promise<DueAlarm[]> {
  const due = await store.due({ collection: COLLECTION, shards: ALL_SHARDS, until: 2 * AT, limit: 1_000, ...query });
  return due.map(({ at, key }) => ({ key, at }));
}

export function keysOf(store: Store, from = "", limit = 1_000, collection = COLLECTION): Promise<readonly string[]> {
  return store.keys({ collection, from, limit });
}
