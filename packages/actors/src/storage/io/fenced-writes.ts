import type { Clock } from "@rollcall/core";
import { describeThrown } from "@rollcall/core/internal";
import type { RecordId, RecordWrite, StoredRecord, StoreRequest } from "@rollcall/core/store";
import type { CommitQueue } from "./commit-queue.js";
import type { IdentifiedStore } from "./identity/identified-store.js";
import { settle } from "./settlement.js";
import { type TakenWrite, unknownOutcome } from "./writer.js";

/**
 * For so long after the store was found to have lost writes (a rollback), the error for a write with an outdated
 * version blames that rollback, and not another instance of the actor. In milliseconds.
 */
const ROLLBACK_MS = 5_000;

export const isEmpty = (record: Omit<StoredRecord, "version"> | null): boolean =>
  record === null || (record.state === null && record.alarms.length === 0);

export interface FencedWritesContext {
  readonly clock: Clock;
  readonly store: IdentifiedStore;
  readonly request: StoreRequest;
  readonly claim: (id: RecordId) => Promise<StoredRecord>;
  /**
   * Reads a record without changing its version, to find out whether a write was applied. Returns undefined if the
   * store cannot do that.
   */
  readonly read: (id: RecordId) => Promise<StoredRecord | null> | undefined;
  readonly onConflict: (write: RecordWrite) => void;
}

/**
 * Handles writes that were fenced: the store has not applied them, because their records had another version. Finds out
 * why, as far as the store can tell. Sends the writes again that can go on, and fails the others.
 */
export async function resolveFenced(
  context: FencedWritesContext,
  fenced: readonly TakenWrite[],
  queue: CommitQueue,
): Promise<void> {
  const begunAt = context.clock.now();
  const fault = await faultOfStore(context, fenced[0] as TakenWrite);
  const results = await Promise.allSettled(fenced.map((each) => (fault ? undefined : nextAttempt(context, each))));
  const again: TakenWrite[] = [];
  const unread = new Map<TakenWrite, unknown>();
  for (const [at, result] of results.entries()) {
    const taken = fenced[at] as TakenWrite;
    if (result.status === "rejected") unread.set(taken, result.reason);
    else if (result.value !== undefined) again.push(result.value);
    else if (taken.unknown !== undefined) taken.writer.notWritten(unknownOutcome(taken.unknown.error));
    else if (fault !== undefined) taken.writer.notWritten(fault);
    else {
      context.onConflict(taken.write);
      taken.writer.notWritten(
        "another instance has loaded its state, or SQL has changed it. The next call starts it again",
      );
    }
  }
  if (unread.size > 0) void queue.repeat([...unread.keys()], unread.values().next().value, begunAt);
  if (again.length > 0) await queue.send(again);
}

/**
 * Checks whether the store itself is why a write was fenced: it is another database, or has gone back in time. Returns
 * that reason for the error message, and otherwise undefined.
 */
async function faultOfStore({ clock, request, store }: FencedWritesContext, { confirms, write }: TakenWrite) {
  const original = confirms ?? write;
  // Check whether the store has lost a version that it had confirmed. A write that creates its record has no such
  // version, so use that of the shard's lock (the write's `guard`) then.
  const { collection, key, version } = original.guard ?? original;
  let { refusal } = store;
  await store.compare(request, { collection, key, version }).catch((error: unknown) => {
    if (error === store.refusal) refusal = store.refusal;
  });
  if (refusal !== undefined) return describeThrown(refusal);
  const hasGoneBack = clock.now() < store.wentBackAt + ROLLBACK_MS;
  return hasGoneBack ? `${store.name} has gone back in time, and may have lost earlier ones` : undefined;
}

async function nextAttempt({ claim, read }: FencedWritesContext, taken: TakenWrite): Promise<TakenWrite | undefined> {
  const { confirms, isReclaimed, unknown, write, writer } = taken;
  const id = { collection: write.collection, key: write.key };
  const found = unknown && (await read(id));
  if (writer.hasGivenUp) return undefined;
  if (found != null) return settle(taken, found);
  const isOwner = async () => {
    if (write.guard !== undefined && !writer.ownsEmptyRecord) await writer.owned?.();
    return writer.ownsEmptyRecord;
  };
  // Load an empty record again, and repeat the write if the record is still empty, because the conflict can be
  // harmless. A cleanup may have deleted the empty record. Or a node that wants the shard has changed the version of
  // the shard's lock, on which the first write of a missing record depends.
  if (isReclaimed || confirms !== undefined || !(await isOwner())) return undefined;
  const record = await claim(id);
  if (!isEmpty(record) || !(await isOwner())) return undefined;
  return { ...taken, write: { ...write, version: record.version, guard: undefined }, isReclaimed: true };
}
