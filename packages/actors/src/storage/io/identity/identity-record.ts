import type { Clock, Random } from "@rollcall/core";
import { wallTime } from "@rollcall/core/internal";
import type { RecordId } from "@rollcall/core/store";

/** The version of the stored format of the identity record; see docs/reference/stored-form.md. */
const FORMAT = 1;
/**
 * The number of copies of the identity record in a store. Each node picks one at random, and includes it in its loads
 * to see that they come from the right database. The nodes share a fixed number, because a copy for each node would be
 * left behind by crashes.
 */
const COPIES = 256;

export interface IdentityRecord {
  /** The identity of the database. It begins with the time of its creation, so an older store sorts first. */
  readonly id: string;
  /**
   * Only in a copy of the identity record: the id of the node that has written the copy last, its signature. Another
   * node that reads it knows that both use the same database.
   */
  readonly by?: string;
}

/**
 * The collection that holds the identity of the store, and its copies. Its name sorts after the collections of all
 * types. A store that locks rows in order then locks a copy last, and only briefly.
 */
const collectionOf = (system: string) => `${system}/~identity`;

export const originalOf = (system: string): RecordId => ({ collection: collectionOf(system), key: "id" });

export const copyOf = (system: string, copy: number): RecordId => ({
  collection: collectionOf(system),
  key: `copy/${copy}`,
});

export const anyCopy = (random: Random): number => Math.floor(random() * COPIES);

export function newId(clock: Clock, random: Random): string {
  const time = new Date(wallTime(clock)).toISOString().replace(/[-:.]/g, "");
  return `${time}-${Math.floor(random() * 2 ** 48).toString(36)}`;
}

export function formatIdentity(record: IdentityRecord): string {
  return JSON.stringify({ format: FORMAT, ...record });
}

/**
 * Parses the stored state of the identity record. Undefined if the state is missing or damaged. It ignores the version
 * number in `format`, because later formats keep the fields that are read here.
 */
export function parseIdentity(state: string | null | undefined): IdentityRecord | undefined {
  try {
    const record = Object(JSON.parse(state ?? "null")) as IdentityRecord;
    return typeof record.id === "string" && /^[\w-]{1,64}$/.test(record.id) ? record : undefined;
  } catch {
    return undefined;
  }
}
