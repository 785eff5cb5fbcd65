/**
 * How the storage of a type reaches its records. A *record* is all that is stored under one key: a state and its
 * alarms.
 *
 * Actors without a store can have alarms too, and the code for instances should not need two variants. So that code
 * uses {@link TypeRecords}, which `store-records.ts` implements with a store, and `memory-records.ts` without one. Only
 * the writer of a record opens it, and each `open` that succeeds needs one `close`, because a shard stays locked while
 * one of its records is open. `has`, `read` and `keys` take no lock, and never disturb the writer.
 *
 * `stored-key.ts` escapes keys, `job-collection.ts` keeps jobs and entities apart in their shared collection, and
 * `renamed-types.ts` warns of records that no hosted type uses.
 */
import type { RecordWrite, StoredAlarm, StoredRecord } from "@rollcall/core/store";
import type { OpenRecord } from "../gate/open-record.js";
import type { Starter } from "../io/live-bytes.js";

export type RecordChange = Pick<RecordWrite, "alarms" | "isLast" | "state">;

/**
 * What a record is opened for: an actor that starts, or a repair, which rewrites the record without running its actor.
 */
export interface Opener extends Starter {
  readonly name: string;
  /**
   * Whether the load has to create a missing record. Otherwise the first commit may create it, on condition that the
   * shard's lock still has the same version (its *guard*). Set by repairs, whose writes have no such condition.
   */
  readonly needsRecord?: boolean;
}

/**
 * The records of one type: in a store, or in the memory of their shards. Keys are already escaped with `toStoredKey`.
 */
export interface TypeRecords {
  /**
   * Whether the store is unavailable. Shards with running actors then normally stay on this node, because their next
   * owner could not load the actors.
   */
  readonly isUnavailable: boolean;
  /** Loads a record for its only writer. The shard stays locked until {@link close}. */
  open(opener: Opener, key: string, shard: number): Promise<OpenRecord>;
  /**
   * Closes a record that {@link open} has loaded, so that it no longer keeps its shard locked.
   *
   * @param confirmed the record as the store has it, if its instance has failed during an outage. That record stays
   * open, so that the next instance can read it
   */
  close(shard: number, confirmed?: OpenRecord): void;
  /** Called when a commit has changed the alarms of an actor. Without a store, this is what saves the alarms. */
  alarmsChanged(name: string, shard: number, contents: { readonly sealedAlarms: StoredAlarm[] }): void;
  /** Whether a record has a state or an alarm. */
  has(key: string): Promise<boolean>;
  /**
   * Reads a record without changing its version, so that its actor can go on writing. Null if there is no record, and
   * undefined if the store cannot read that way.
   */
  read(key: string): Promise<StoredRecord | null | undefined>;
  keys(from: string, limit: number): Promise<readonly string[]>;
  /** Unlocks a shard that this node no longer runs, as soon as its records are closed. */
  release(shard: number): void;
  /**
   * Resolves when the locks of the released shards are free, so that their next owners need not wait for this node.
   * Also resolves if the store is unavailable or takes too long.
   */
  returned(): Promise<void>;
  stop(): void;
}
