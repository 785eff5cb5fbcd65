import type { RecordId, StoredRecord } from "@rollcall/core/store";
import type { Writer } from "../io/writer.js";
import type { Permit } from "../session/permit.js";

/** Where the writes of a record go. */
export interface Commits {
  readonly name: string;
  /** The error of the last request, until one succeeds. */
  readonly problem: string | undefined;
  /** @internal Whether that error says that the store takes no writes. */
  readonly isReadOnly?: boolean;
  /** The writer is asked for its write when the next commit begins. */
  write(writer: Writer): void;
  /** Changes the number of outputs that wait. */
  countWaiting(outputs: number): void;
}

/** A record as its only writer has loaded it. */
export interface OpenRecord extends StoredRecord {
  readonly id: RecordId;
  readonly shard: number;
  readonly permit: Permit;
  readonly commits: Commits;
  /** @internal Set if the state and the alarms of this version have to be read again. */
  readonly isUnread?: boolean;
}
