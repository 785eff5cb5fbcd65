import type { RecordId, StoredRecord } from "@rollcall/core/store";
import type { Writer } from "../io/writer.js";
import type { Permit } from "../session/permit.js";

/** The queue through which an instance commits the writes of its record: to a store, or to memory. */
export interface Commits {
  readonly name: string;
  /** Why the last request to the store has failed. Undefined again once a request succeeds. */
  readonly problem: string | undefined;
  /** Whether the store's last error says that it is read-only, as with a full disk. */
  readonly isReadOnly?: boolean;
  /** Schedules a commit for the writer. The queue asks the writer for its write only when the commit begins. */
  write(writer: Writer): void;
  /** Adds to the count of responses and messages that wait for this store. A negative number subtracts. */
  countWaiting(outputs: number): void;
}

/**
 * An actor's record, loaded so that earlier owners can no longer write it, with what its only writer needs: the
 * `permit`, which says whether this node may still act on the record, and the queue for its commits.
 */
export interface OpenRecord extends StoredRecord {
  readonly id: RecordId;
  readonly shard: number;
  readonly permit: Permit;
  readonly commits: Commits;
  /**
   * Set if only the version of the record is known. `state` and `alarms` are then placeholders, and have to
   * be read from the store again before an instance starts from this record.
   */
  readonly isUnread?: boolean;
}
