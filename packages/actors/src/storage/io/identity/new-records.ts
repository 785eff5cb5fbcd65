import { isCreation, type RecordGuard, type RecordId, type RecordWrite, type WriteResult } from "@rollcall/core/store";
import { idOf, nameOf } from "./record-names.js";

/**
 * The most newly created records that the node remembers, to check later that the store has not lost them. They pile up
 * while checks fail.
 */
const MAX_RECORDS = 50_000;

/**
 * A record that this node has created, with its first version, and the guard (the lock of its shard) under which it was
 * created. The node keeps these to notice if the store loses the record.
 */
export interface NewRecord extends RecordId {
  readonly version: number;
  readonly guard: RecordGuard;
}

/**
 * Remembers the records that this node has created since the store was last checked for lost writes (a rollback). A
 * store that loses such a write shows no lower version: the record is just missing again. If its guard (the lock of its
 * shard) is unchanged, no other node has removed the record, so the store has lost it.
 */
export class NewRecords {
  readonly #records = new Map<string, NewRecord>();

  /** The created records that still have to be checked for having been lost by the store, oldest first. */
  get all(): NewRecord[] {
    return [...this.#records.values()];
  }

  get(id: RecordId): NewRecord | undefined {
    return this.#records.size === 0 ? undefined : this.#records.get(nameOf(id));
  }

  sending(writes: readonly RecordWrite[]): void {
    // Forget the records that become empty, because an empty record may be deleted at any time. That would look as if
    // the store had lost it.
    for (const write of writes) if (write.isLast || write.state === null) this.#records.delete(nameOf(write));
  }

  written(writes: readonly RecordWrite[], results: readonly WriteResult[]): void {
    for (const [at, write] of writes.entries()) {
      if (!isCreation(write) || results[at] !== "ok" || this.#records.size >= MAX_RECORDS) continue;
      this.#records.set(nameOf(write), {
        ...idOf(write),
        version: write.version + 1,
        guard: write.guard as RecordGuard,
      });
    }
  }

  /**
   * Whether a new record that a request has found missing was lost by the store, and not removed by a node.
   *
   * @param record the entry that {@link get} returned before that request
   */
  isLost(record: NewRecord, guardVersion: number | undefined): boolean {
    return this.get(record) === record && guardVersion === record.guard.version;
  }

  forget(records: readonly NewRecord[] = this.all): void {
    for (const record of records) if (this.get(record) === record) this.#records.delete(nameOf(record));
  }
}
