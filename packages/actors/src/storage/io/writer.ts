import { describeThrown } from "@rollcall/core/internal";
import type { RecordWrite } from "@rollcall/core/store";

/**
 * What writing one alarm costs the database, in bytes of a state that cost as much. It counts towards the size limit of
 * a commit, because an alarm is a row with indexes.
 */
const ALARM_BYTES = 2_048;

/**
 * A running actor, a job or another source that has something to write. The commit queue asks it for its write when a
 * commit begins, and tells it the outcome.
 */
export interface Writer {
  /**
   * Hands the next write to the commit that is beginning. A call of `written` or `notWritten` follows. Returns
   * undefined if nothing is left to write, or the writer's last write is still in flight.
   */
  takeWrite(): RecordWrite | undefined;
  /**
   * Called when the store has confirmed the write.
   *
   * @param version the version that the successful attempt has expected. The record now has the next one
   */
  written(version?: number): void;
  /**
   * Called when the write has failed, or its outcome stays unknown.
   *
   * @param why the reason, as part of a sentence
   */
  notWritten(why: string, cause?: unknown): void;
  /**
   * Called instead of `notWritten` when another writer has changed the record first. Only a writer whose record has
   * several writers sets it. Such a writer repeats its failed writes by itself.
   */
  fenced?(): void;
  /**
   * Whether the queue has taken a write from this writer, and has not reported its outcome yet. If the store
   * is read-only, that write already waits for the store, so the queue starts no second wait for the writer.
   */
  readonly isWriting?: boolean;
  /**
   * Tells the writer that its write has to wait, because the store is read-only. The write fails if that
   * lasts too long. An actor holds new calls back meanwhile, so that they do not see a write that may never be stored.
   */
  refused?(): void;
  /**
   * Tells the writer, just before `notWritten`, that its record is certainly still as the last confirmed write has left
   * it. The actor can then restart from that record, even while the store takes no writes.
   */
  unchanged?(): void;
  /**
   * Whether the writer's record has neither a state nor alarms, and no other node can have loaded it. A write that
   * meets a version conflict may then be repeated after a new load, because it overwrites nothing.
   */
  readonly ownsEmptyRecord?: boolean;
  /**
   * Resolves when it is certain that no later instance of the actor has loaded the record. While the renewal of the
   * node's tenure is late, that is uncertain, and {@link ownsEmptyRecord} is false. The queue then waits for this,
   * instead of failing the write.
   */
  owned?(): Promise<void>;
  /** An estimate of what the next write will cost (see {@link costOf}). Large writes go into a queue of their own. */
  readonly nextCost?: number;
  /**
   * The longest timeout of the calls whose writes wait, in milliseconds. It decides how long the write waits in an
   * outage.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * How much longer than the write of a call this write may wait for an unavailable store, if it began to wait at
   * `since`. Tasks use this. The result can fall during the wait.
   */
  extraPatienceMs?(since: number): number;
  /** Whether nothing waits for the writer's write any more, so that the write need not be repeated. */
  readonly hasGivenUp?: boolean;
  /**
   * Whether a state that was read from the store is the one that the writer knows. It helps to find out whether a write
   * in flight was applied, if that write leaves the state unchanged.
   */
  knowsState?(state: string | null): boolean;
}

export interface TakenWrite {
  readonly writer: Writer;
  readonly write: RecordWrite;
  readonly bytes: number;
  readonly cost: number;
  /**
   * Set after a failed attempt that the store may have applied all the same: the error of that attempt, when the first
   * attempt began, and the number of failures. Such a write must not be reported as not stored.
   */
  readonly unknown?: { readonly error: unknown; readonly since: number; readonly failures: number };
  /**
   * Set once an attempt has found the record locked by another transaction, or the store read-only: when the first
   * attempt began, and the number of attempts. They decide the backoff, and when the write is given up.
   */
  readonly locked?: { readonly since: number; readonly failures: number };
  /** Set if `write` is an empty write that only makes an earlier one durable: that earlier write. See `settle`. */
  readonly confirms?: RecordWrite | undefined;
  /**
   * Whether the write has met a version conflict, and its empty record was loaded again to repeat it. That is done only
   * once.
   */
  readonly isReclaimed?: boolean;
}

/**
 * Estimates the work that a write makes for the database, in bytes of a state. It is used to limit the size of commits.
 */
export const costOf = (bytes: number, alarms: number): number => bytes + alarms * ALARM_BYTES;

export function takeWrite(writer: Writer): TakenWrite | undefined {
  const write = writer.takeWrite();
  if (write === undefined) return undefined;
  const { alarms, key, state } = write;
  const bytes = alarms.reduce((sum, { name }) => sum + key.length + name.length, Buffer.byteLength(state ?? ""));
  return { writer, write, bytes, cost: costOf(bytes, alarms.length) };
}

export const unknownOutcome = (error: unknown): string => `they may be stored or not: ${describeThrown(error)}`;
