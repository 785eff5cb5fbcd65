import type { StoredRecord } from "@rollcall/core/store";
import type { LockWrite } from "./shard-lock.js";

/** The most records that wait for their locks. `maxLiveBytes` does not count them yet. */
const MAX_OPEN = 32;

/** The load of one actor that waits for a lock. */
export interface EarlyLoad<Found> {
  /** Begins the load, unless that has happened before. */
  readonly onWrite: (write: LockWrite) => void;
  /** Undefined unless the load has begun beside the commit that has locked the shard. */
  result(): Promise<Found | undefined>;
}

/**
 * Loads records while the locks of their shards are being written, which saves a round trip. If that very commit
 * succeeds, no other node has had the lock since it was found free. Otherwise the record is not used.
 */
export class EarlyLoads {
  #open = 0;

  prepare<Found extends StoredRecord>(load: () => Promise<Found>): EarlyLoad<Found> {
    let loading: Promise<Found | undefined> | undefined;
    const onWrite = (write: LockWrite) => {
      if (loading !== undefined || this.#open >= MAX_OPEN) return;
      loading = this.#load(load, write);
      // If the lock fails, the actor gets that error.
      loading.catch(() => {});
    };
    return { onWrite, result: async () => await loading };
  }

  async #load<Found extends StoredRecord>(load: () => Promise<Found>, { isApplied, version }: LockWrite) {
    this.#open++;
    const [record, isLocked] = await Promise.all([load(), isApplied.finally(() => this.#open--)]);
    if (!isLocked) return undefined;
    // The lock is the guard of a missing record, and the load may have overtaken its commit.
    return record.guard?.version === version ? { ...record, guard: { ...record.guard, version: version + 1 } } : record;
  }
}
