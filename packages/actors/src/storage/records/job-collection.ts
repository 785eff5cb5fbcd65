/**
 * Keeps scheduled jobs apart from the entities of a type that is named "job". Both have their records in the same
 * collection, which is a part of the stored form. If a job and an entity (the two *sharers*) want the same key, the
 * later one gets that key with a prefix that no other stored key has, so that they do not overwrite each other.
 */
import type { KeysQuery, RecordId, StoredRecord } from "@rollcall/core/store";
import type { StoreQueue } from "../io/store-queue.js";

export const JOB_TYPE = "job";

export type Sharer = "entity" | "job";
type Content = Omit<StoredRecord, "version">;

const PREFIXES: Record<Sharer, string> = { entity: "\uffff2", job: "\uffff3" };

const fallbackIdOf = ({ collection, key }: RecordId, sharer: Sharer): RecordId => ({
  collection,
  key: PREFIXES[sharer] + key,
});

/**
 * Tells from its content whether a record belongs to an entity or a job. Undefined if the record is empty or damaged.
 */
function sharerOf({ alarms, state }: Content): Sharer | undefined {
  if (state === null) return alarms.length > 0 ? "entity" : undefined;
  try {
    const { after, values } = Object(JSON.parse(state)) as Record<string, unknown>;
    return values !== undefined ? "entity" : after !== undefined ? "job" : undefined;
  } catch {
    // The entity or job that loads the record reports the damage.
    return undefined;
  }
}

/**
 * Returns the id of the record that a job or an entity should load: its plain id, or the prefixed id if it has a record
 * there or the other kind has the plain id. If the loaded record still turns out to belong to the other kind,
 * {@link fallbackIdOf} applies.
 */
export async function recordIdFor(queue: StoreQueue, id: RecordId, sharer: Sharer): Promise<RecordId> {
  const spare = fallbackIdOf(id, sharer);
  const [hasSpare, found] = await Promise.all([queue.has(spare), sharerAt(queue, id)]);
  return hasSpare || (found ?? sharer) !== sharer ? spare : id;
}

/**
 * Loads the record of a job or an entity from `place`, the result of {@link recordIdFor}. If that record belongs to the
 * other kind, loads the record with the prefixed id instead.
 */
export async function claimShared(
  id: RecordId,
  place: RecordId,
  sharer: Sharer,
  claim: (place: RecordId) => Promise<StoredRecord>,
): Promise<StoredRecord & { readonly id: RecordId }> {
  const record = await claim(place);
  if (place.key !== id.key || (sharerOf(record) ?? sharer) === sharer) return { ...record, id: place };
  return await claimShared(id, fallbackIdOf(id, sharer), sharer, claim);
}

/**
 * Lists the keys of the entities in the collection that they share with scheduled jobs, without the keys of the jobs.
 */
export async function entityKeys(queue: StoreQueue, { collection, from, limit }: KeysQuery): Promise<string[]> {
  const found: string[] = [];
  for (let first = from, skipped = 0; ; skipped = 1) {
    const page = await queue.keys({ collection, from: first, limit });
    const areEntities = await Promise.all(page.map((key) => hasEntity(queue, { collection, key })));
    found.push(...page.filter((_, at) => areEntities[at] && at >= skipped));
    if (page.length < Math.max(limit, 2) || found.length >= limit) return found.slice(0, limit);
    first = page.at(-1) as string;
  }
}

/** Whether an entity with this key is stored. The record of a scheduled job with the same key does not count. */
export async function hasEntity(queue: StoreQueue, id: RecordId): Promise<boolean> {
  return !/^\uffff[23]/.test(id.key) && (await queue.has(await recordIdFor(queue, id, "entity")));
}

/**
 * Reads whether the record with this id belongs to an entity or a job. Undefined if it is missing, empty or damaged, or
 * if the store lacks `read`: a load would raise the record's version, and make the next write of its actor or job fail.
 */
async function sharerAt(queue: StoreQueue, id: RecordId): Promise<Sharer | undefined> {
  const record = await queue.read(id);
  return record == null ? undefined : sharerOf(record);
}
