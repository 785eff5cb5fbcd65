import { randomBytes, randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
import { wrapStore } from "@rollcall/core/internal";
import type { RecordId, Store, StoredRecord } from "@rollcall/core/store";

/**
 * Lists the records that tests have created, because a store does not list records without a state. The key of an entry
 * begins with the id of its test, and its state has the ids of the records.
 */
const JOURNAL = "rollcall-tests/$/journal";
/** The age at which the records of a test count as left behind by a killed run, in milliseconds. */
const ABANDONED_MS = 24 * 3_600_000;
/** Number of records in one request. */
const BATCH = 200;

/** Sorts by time. Fake timers do not change it, as they would change `Date.now()`. */
function timestamp(agoMs = 0): string {
  return Math.floor(performance.timeOrigin + performance.now() - agoMs)
    .toString(36)
    .padStart(9, "0");
}

export function newTestId(): string {
  return timestamp() + randomBytes(5).toString("hex");
}

/** The entries of one test in one backend. */
export interface Journal {
  readonly testId: string;
  /** Includes the entries whose write has failed or was cut off by the end of a node, which a store does not list. */
  readonly keys: string[];
  /** False as long as the database has not responded. */
  isWritten: boolean;
}

/** Writes the id of each record to the journal before `store` creates the record. The caller disposes of `store`. */
export function journaled(journal: Journal, store: Store): Store {
  const known = new Set<string>();
  return {
    ...wrapStore(store),
    async claim(ids, request) {
      const added = ids.map(serialized).filter((id) => !known.has(id));
      if (added.length > 0) {
        const entry = { collection: JOURNAL, key: `${journal.testId}${randomUUID()}` };
        journal.keys.push(entry.key);
        // Without the signal: a later run cannot list an entry that was claimed and not written.
        const [{ version }] = (await store.claim([entry], { logger: request?.logger })) as [StoredRecord];
        journal.isWritten = true;
        await store.commit([{ ...entry, version, state: `[${added.join()}]`, alarms: [], shard: 0 }]);
        for (const id of added) known.add(id);
      }
      return await store.claim(ids, request);
    },
  };
}

/** Also deletes the records that killed runs have left behind. */
export async function deleteRecordsOf({ keys }: Journal, store: Store): Promise<void> {
  for (let at = 0; at < keys.length; at += BATCH) await deleteEntries(store, keys.slice(at, at + BATCH));
  const oldest = timestamp(ABANDONED_MS);
  for (;;) {
    const abandoned = (await store.keys({ collection: JOURNAL, from: "", limit: BATCH })).filter((key) => key < oldest);
    if (abandoned.length > 0) await deleteEntries(store, abandoned);
    if (abandoned.length < BATCH) return;
  }
}

/** Deletes entries of the journal after their records. */
async function deleteEntries(store: Store, keys: readonly string[]): Promise<void> {
  const entries = keys.map((key) => ({ collection: JOURNAL, key }));
  const listed = (await store.claim(entries)).flatMap(({ state }) => JSON.parse(state ?? "[]") as RecordId[]);
  const ids = [...new Map(listed.map((id) => [serialized(id), id])).values()];
  for (let at = 0; at < ids.length; at += BATCH) await erase(store, ids.slice(at, at + BATCH));
  await erase(store, entries);
}

/** A write is fenced only if another test deletes the same abandoned record, and that test then finishes the work. */
async function erase(store: Store, ids: readonly RecordId[]): Promise<void> {
  const writes = (await store.claim(ids)).map(({ alarms, version }, index) => ({
    ...(ids[index] as RecordId),
    version,
    state: null,
    alarms: alarms.map(({ name }) => ({ name, at: null })),
    shard: 0,
    isLast: true,
  }));
  await store.commit(writes);
}

function serialized({ collection, key }: RecordId): string {
  return JSON.stringify({ collection, key });
}
