import type { RecordWrite } from "@rollcall/core/store";
import type { Writer } from "./writer.js";

export interface SingleWrite {
  readonly write: RecordWrite;
  /** Makes the error for a write that was not confirmed. */
  readonly failure: (why: string, cause: unknown) => unknown;
  /**
   * Set if the record has several writers. A version conflict is no fault then, and `writeOnce` resolves with false.
   */
  readonly expectsConflicts?: boolean;
  /** Receives the version that the record has after the write. */
  readonly onVersion?: (version: number) => void;
  /** Cancels the write. If the signal aborts before the commit begins, nothing is sent. */
  readonly signal?: AbortSignal;
}

/**
 * Commits a single write that is not the state of a running actor, such as a repair, the page of a list, or the record
 * of a job. It goes through a commit queue, and so can share a commit with other writes.
 *
 * @returns false after an expected conflict
 */
export function writeOnce(commits: { write(writer: Writer): void }, single: SingleWrite): Promise<boolean> {
  const { expectsConflicts, failure, signal, write } = single;
  return new Promise((resolve, reject) => {
    commits.write({
      takeWrite: () => (signal?.aborted ? void reject(signal.reason) : write),
      written: (version = write.version) => {
        single.onVersion?.(version + 1);
        resolve(true);
      },
      notWritten: (why, cause) => reject(failure(why, cause)),
      ...(expectsConflicts && { fenced: () => resolve(false) }),
    });
  });
}
