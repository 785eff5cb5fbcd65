/** The names and keys of docs/reference/stored-form.md. A *type* is a collection without its system. */
import { excerpt } from "@rollcall/core/internal";
import type { RecordId, StoredAlarm } from "@rollcall/core/store";
import { UsageError } from "../../command-line/command.js";

/** What a record holds. */
export interface Contents {
  readonly state: string | null;
  readonly alarms: readonly StoredAlarm[];
}

export interface Entry extends RecordId, Contents {}

export interface Loaded extends Entry {
  readonly version: number;
}

/** What a claimed record is to hold. */
export type Change = readonly [claimed: Loaded, contents: Contents];

export const SYSTEM = /^[\w.-]{1,64}$/;
export const ENTITY_TYPE = /^[\w-]{1,64}$/;
export const WORKER_TYPE = /^workers\/[\w-]{1,64}$/;
export const SINGLETON_TYPE = /^singleton\/[\w$.:-]{1,200}$/;

/** Jobs share this type with the entities of that name. If both want a key, the later one gets a prefix. */
export const JOBS = "job";
export const SHARED_KEY_PREFIX = { entity: "\uffff2", job: "\uffff3" };

export const systemIn = (collection: string) => collection.slice(0, collection.indexOf("/"));
export const typeIn = (collection: string) => collection.slice(collection.indexOf("/") + 1);

const PAGES = "~pages";

/** Where a type or a collection has the pages of its lists. */
export const pagesOf = (name: string) => name + PAGES;
export const isPages = (name: string) => name.endsWith(PAGES);

/** False for tenures, slots and the identity, which belong to one database and its running nodes. */
export const isDataType = (type: string) => /^(?!\$\/|~)[!-~]{1,335}$/.test(type);

export const isEmpty = ({ alarms, state }: Contents) => state === null && alarms.length === 0;

export function isSame(one: Contents, other: Contents): boolean {
  if (one.state !== other.state || one.alarms.length !== other.alarms.length) return false;
  const times = new Map(one.alarms.map(({ at, name }) => [name, at]));
  return other.alarms.every(({ at, name }) => times.get(name) === at);
}

/** The size of the key, the state and the names of the alarms in UTF-8. */
export function bytesOf({ alarms, key, state }: Entry): number {
  let bytes = Buffer.byteLength(key) + Buffer.byteLength(state ?? "");
  for (const { name } of alarms) bytes += Buffer.byteLength(name);
  return bytes;
}

export function isJob({ collection, key, state }: Entry): boolean {
  if (typeIn(collection) !== JOBS || key.startsWith(SHARED_KEY_PREFIX.entity)) return false;
  if (key.startsWith(SHARED_KEY_PREFIX.job)) return true;
  try {
    const { after, values } = Object(JSON.parse(state ?? "null"));
    return typeof after === "number" && values === undefined;
  } catch {
    // A damaged state counts as that of an entity.
    return false;
  }
}

/** The stored key of an entity, as it is in a type that it does not share. */
export function withoutPrefix(key: string): string {
  return key.startsWith(SHARED_KEY_PREFIX.entity) ? key.slice(SHARED_KEY_PREFIX.entity.length) : key;
}

/** `"ada" in shop/cart` */
export const describeId = ({ collection, key }: RecordId) => `"${excerpt(key)}" in ${collection}`;

/** @throws UsageError */
export function readSystem(option: string, value: unknown): string {
  if (value === undefined) throw new UsageError(`missing option: --${option} NAME`);
  if (typeof value === "string" && SYSTEM.test(value)) return value;
  throw new UsageError(`--${option} has to be the name that the nodes give to ClusterSystem.start, such as shop`);
}

/** @throws UsageError */
export function readTypes(value: unknown): string[] | undefined {
  if (value === undefined) return undefined;
  const types = `${value}`.split(",").map((type) => type.trim());
  if (types.some((type) => ![ENTITY_TYPE, WORKER_TYPE, SINGLETON_TYPE].some((kind) => kind.test(type)))) {
    throw new UsageError("--types has to be a list such as cart,singleton/billing,job; job stands for all jobs");
  }
  return [...new Set(types)];
}
