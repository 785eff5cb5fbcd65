import type { StoredRecord } from "@rollcall/core/store";
import type { LockWrite } from "./shard-lock.js";

/**
 * The most records that may be loaded while the locks of their shards are still being written. They need a limit of
 * their own, because the memory limit `maxLiveBytes` does not count them yet.
 */
const MAX_OPEN = 32;

/** The load of one actor's record, which may begin while the lock of the actor's shard is still being written. */
export interface EarlyLoad<Found> {
  /** Called when the commit of the shard's lock has been sent. Begins the load, unless it has begun before. */
  readonly onWrite: (write: LockWrite) => void;
  /**
   * The record that was loaded early. Undefined if no early load has begun, or the commit of the lock beside which it
   * began has failed. The caller then has to load the record as usual.
   */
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
      // Avoid an unhandled rejection. If locking the shard fails, the actor gets that error, and never asks for this
      // load.
      loading.catch(() => {});
    };
    return { onWrite, result: async () => await loading };
  }

  async #load<Found extends StoredRecord>(load: () => Promise<Found>, { isApplied, version }: LockWrite) {
    this.#open++;
    const [record, isLocked] = await Promise.all([load(), isApplied.finally(() => this.#open--)]);
    if (!isLocked) return undefined;
    // The write that creates a missing record succeeds only if the shard's lock still has the version in `guard`. This
    // load may have read the lock before the lock's commit, so correct the version to the one after the commit.
    return record.guard?.version === version ? { ...record, guard: { ...record.guard, version: version + 1 } } : record;
  }
}
