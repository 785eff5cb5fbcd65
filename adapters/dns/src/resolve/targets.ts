import type { Clock } from "@rollcall/core";
import type { AddressRecord } from "../wire/message.js";
import { nameKey } from "../wire/names.js";
import type { AddressBook, Entry, Family } from "./address-book.js";
import { QueryError } from "./failures.js";
import type { Resolve } from "./resolver.js";

/** Most concurrent address queries. */
const AT_ONCE = 32;
/** TTL in seconds after a failed query, or for an answer without one. */
export const UNKNOWN_TTL = 5;

export interface Targets {
  /** By name (see `nameKey`); an empty list for a name without addresses. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
  /** By name, the failed queries. Those names have their last known addresses, if any. */
  readonly failures: ReadonlyMap<string, QueryError>;
  /** Seconds until one of the addresses expires. */
  readonly ttl: number;
}

/**
 * Finds the addresses of names, in the additional records of an answer (`glue`) or by queries.
 *
 * With two address families each name would need two queries, half of them useless in a network without IPv6. So the
 * families with known addresses are queried first, and the others only for names without any of those. Additional
 * records may be incomplete, because a server sends only what fits.
 *
 * @throws the signal's reason, unless the deadline has passed
 */
export async function findTargets(
  names: readonly string[],
  families: readonly Family[],
  glue: readonly AddressRecord[],
  { book, resolve, clock }: { readonly book: AddressBook; readonly resolve: Resolve; readonly clock: Clock },
): Promise<Targets> {
  const unique = [...new Map(names.map((name) => [nameKey(name), name])).values()];
  noteGlue(unique, families, glue, book);
  const usual = families.filter((family) => unique.some((name) => book.fresh(name, family)?.addresses.length));

  const addresses = new Map<string, readonly string[]>();
  const failures = new Map<string, QueryError>();
  let ttl = Number.POSITIVE_INFINITY;
  const findAll = (of: readonly string[], which: readonly Family[]) => {
    const wanted = of.flatMap((name) => which.map((family) => ({ name, family })));
    return inParallel(wanted, AT_ONCE, async ({ name, family }) => {
      const { entry, failure } = await find(name, family, book, resolve);
      const key = nameKey(name);
      if (failure !== undefined) failures.set(key, failure);
      addresses.set(key, [...(addresses.get(key) ?? []), ...(entry?.addresses ?? [])]);
      ttl = Math.min(ttl, entry === undefined || failure ? UNKNOWN_TTL : (entry.expiresAt - clock.now()) / 1000);
    });
  };
  await findAll(unique, usual.length > 0 ? usual : families);
  if (usual.length > 0) {
    const others = families.filter((family) => !usual.includes(family));
    await findAll(
      unique.filter((name) => !addresses.get(nameKey(name))?.length),
      others,
    );
  }
  book.keep(unique);
  return { addresses, failures, ttl };
}

function noteGlue(
  names: readonly string[],
  families: readonly Family[],
  glue: readonly AddressRecord[],
  book: AddressBook,
) {
  const wanted = new Set(names.map(nameKey));
  const sets = Map.groupBy(
    glue.filter(({ name, type }) => wanted.has(nameKey(name)) && families.includes(type)),
    ({ name, type }) => `${type} ${nameKey(name)}`,
  );
  for (const [first, ...others] of sets.values()) {
    if (first === undefined) continue;
    const all = [first, ...others];
    const ttl = Math.min(...all.map((record) => record.ttl));
    book.note(
      first.name,
      first.type,
      all.map(({ address }) => address),
      ttl,
    );
  }
}

async function find(
  name: string,
  family: Family,
  book: AddressBook,
  resolve: Resolve,
): Promise<{ entry?: Entry; failure?: QueryError }> {
  const known = book.fresh(name, family);
  if (known !== undefined) return { entry: known };
  try {
    const { records, ttl = UNKNOWN_TTL } = await resolve({ name, type: family });
    const addresses = records.flatMap((record) => (record.type === "SRV" ? [] : [record.address]));
    return { entry: book.note(name, family, addresses, ttl) };
  } catch (failure) {
    if (!(failure instanceof QueryError)) throw failure;
    const last = book.last(name, family);
    return { failure, ...(last === undefined ? {} : { entry: last }) };
  }
}

async function inParallel<T>(items: readonly T[], atOnce: number, act: (item: T) => Promise<void>): Promise<void> {
  const waiting = items.values();
  const work = async () => {
    for (const item of waiting) await act(item);
  };
  await Promise.all(Array.from({ length: atOnce }, work));
}
