import { randomBytes, randomUUID } from "node:crypto";
import { performance } from "node:perf_hooks";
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

/** Writes the id of each record to the journal before `store` creates the record. The caller disposes of `store`. */
export function journaled(testId: string, store: Store, onWritten: () => void): Store {
  const known = new Set<string>();
  return {
    name: store.name,
    async claim(ids, request) {
      const added = ids.map(serialized).filter((id) => !known.has(id));
      if (added.length > 0) {
        const entry = { collection: JOURNAL, key: `${testId}${randomUUID()}` };
        // Without the signal: an entry that was claimed and not written could not be listed.
        const [{ version }] = (await store.claim([entry], { logger: request?.logger })) as [StoredRecord];
        onWritten();
        await store.commit([{ ...entry, version, state: `[${added.join()}]`, alarms: [], shard: 0 }]);
        for (const id of added) known.add(id);
      }
      return await store.claim(ids, request);
    },
    commit: store.commit.bind(store),
    due: store.due.bind(store),
    keys: store.keys.bind(store),
    ...(store.peek && { peek: store.peek.bind(store) }),
    ...(store.read && { read: store.read.bind(store) }),
    ...(store.collections && { collections: store.collections.bind(store) }),
  };
}

/** Also deletes the records that killed runs have left behind. */
export async function deleteRecordsOf(testId: string, store: Store): Promise<void> {
  await deleteEntries(store, testId, (key) => key.startsWith(testId));
  const oldest = timestamp(ABANDONED_MS);
  await deleteEntries(store, "", (key) => key < oldest);
}

/** Deletes consecutive entries of the journal, each after its records. */
async function deleteEntries(store: Store, from: string, matches: (key: string) => boolean): Promise<void> {
  for (;;) {
    const keys = (await store.keys({ collection: JOURNAL, from, limit: BATCH })).filter(matches);
    if (keys.length === 0) return;
    const entries = keys.map((key) => ({ collection: JOURNAL, key }));
    const listed = (await store.claim(entries)).flatMap(({ state }) => JSON.parse(state ?? "[]") as RecordId[]);
    const ids = [...new Map(listed.map((id) => [serialized(id), id])).values()];
    for (let at = 0; at < ids.length; at += BATCH) await erase(store, ids.slice(at, at + BATCH));
    await erase(store, entries);
    if (keys.length < BATCH) return;
  }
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
