import { type Clock, describeThrown, type Timer } from "@rollcall/core";
import type { RecordWrite, WriteResult } from "@rollcall/core/store";
import { BATCH_BYTES, BATCH_ENTRIES, isTimeout, type Judge } from "./failed-requests.js";

/** From so many writes on, two commits share them. The process then prepares one while the database works on the other. */
const SPLIT_WRITES = 16;
/** After timeouts, a commit shrinks down to this size. Smaller writes are repeated if larger ones have made it time out. */
const LEAST_BYTES = BATCH_BYTES / 16;

/** An actor that has something to write. */
export interface Writer {
  /** Undefined if nothing is left to write, or its last write is in flight. Otherwise `written` or `notWritten` follows. */
  takeWrite(): RecordWrite | undefined;
  /** @param version the one that the write had in the end */
  written(version?: number): void;
  /** @param why as part of a sentence */
  notWritten(why: string, cause?: unknown): void;
  /** Set if the record has several writers. It is called instead of `notWritten` when another one has come first. */
  fenced?(): void;
  /** Whether its record has neither a state nor alarms, and no other node can have loaded it. */
  readonly ownsEmptyRecord?: boolean;
}

export interface TakenWrite {
  readonly writer: Writer;
  readonly write: RecordWrite;
  readonly size: number;
  /** The error of an earlier attempt, which the store may have applied. */
  readonly earlierError?: unknown;
  /** Whether the record was claimed again for it. */
  readonly isReclaimed?: boolean;
}

export interface CommitQueueContext {
  readonly clock: Clock;
  readonly judge: Judge;
  readonly commit: (writes: readonly RecordWrite[], bytes: number) => Promise<readonly WriteResult[]>;
  readonly onFenced: (fenced: readonly TakenWrite[]) => void;
}

export const unknownOutcome = (error: unknown): string => `they may be stored or not: ${describeThrown(error)}`;

/**
 * One or two commits are in flight; the next ones take what has gathered meanwhile. So there is no timer to tune: a lone
 * write waits for nothing, and many writes share a commit.
 */
export class CommitQueue {
  readonly #context: CommitQueueContext;
  readonly #writers = new Set<Writer>();
  /** Set while a commit is scheduled. */
  #committing: Timer | undefined;
  readonly #inFlight = { commits: 0, writes: 0 };
  #maxBytes = BATCH_BYTES;
  #isStopped = false;

  constructor(context: CommitQueueContext) {
    this.#context = context;
  }

  /** The writer is asked for its write when the next commit begins. */
  write(writer: Writer): void {
    this.#writers.add(writer);
    this.#commitSoon();
  }

  stop(): void {
    this.#isStopped = true;
    this.#committing?.cancel();
    this.#writers.clear();
  }

  /** Commits writes that have been taken. */
  async send(taken: readonly TakenWrite[]): Promise<void> {
    const { clock, commit, onFenced } = this.#context;
    const writes = taken.map(({ write }) => write);
    const bytes = taken.reduce((sum, { size }) => sum + size, 0);
    const begunAt = clock.now();
    let results: readonly WriteResult[];
    try {
      results = await commit(writes, bytes);
    } catch (error) {
      return await this.#failed(error, taken, bytes, begunAt);
    }
    this.#maxBytes = Math.min(this.#maxBytes + LEAST_BYTES, BATCH_BYTES);
    for (const [at, { write, writer }] of taken.entries()) if (results[at] === "ok") writer.written(write.version);
    if (!results.includes("fenced")) return;
    const fenced = taken.filter((_, at) => results[at] !== "ok");
    const unexpected = fenced.filter(({ writer }) => writer.fenced === undefined);
    for (const { writer } of fenced) writer.fenced?.();
    if (unexpected.length > 0) onFenced(unexpected);
  }

  /** At the end of the turn, so that the calls of one turn share a request. */
  #commitSoon(): void {
    if (this.#committing !== undefined || !this.#mayCommit()) return;
    this.#committing = this.#context.clock.schedule(0, () => {
      while (this.#mayCommit()) void this.#commit();
      this.#committing = undefined;
    });
  }

  #mayCommit(): boolean {
    const { commits, writes } = this.#inFlight;
    const hasRoom = commits === 0 || (commits === 1 && writes + this.#writers.size >= SPLIT_WRITES);
    return hasRoom && this.#writers.size > 0 && !this.#isStopped;
  }

  async #commit(): Promise<void> {
    const writes: TakenWrite[] = [];
    const inFlight = this.#inFlight;
    const all = inFlight.writes + this.#writers.size;
    const most = all < SPLIT_WRITES ? all : Math.min(all / 2, BATCH_ENTRIES);
    let bytes = 0;
    for (const writer of this.#writers) {
      this.#writers.delete(writer);
      const write = writer.takeWrite();
      if (write === undefined) continue;
      const size = sizeOf(write);
      bytes += size;
      if (writes.push({ writer, write, size }) >= most || bytes >= this.#maxBytes) break;
    }
    if (writes.length === 0) return;
    inFlight.commits++;
    inFlight.writes += writes.length;
    await this.send(writes);
    inFlight.commits--;
    inFlight.writes -= writes.length;
    this.#commitSoon();
  }

  async #failed(error: unknown, taken: readonly TakenWrite[], bytes: number, begunAt: number): Promise<void> {
    const verdict = await this.#context.judge(error, taken, ({ write }) => write, begunAt);
    const { areToBlame } = verdict;
    const isTooLarge = verdict.isSlow && bytes > LEAST_BYTES;
    const again = [...verdict.again];
    let failed = verdict.failed;
    if (isTooLarge) {
      this.#maxBytes = Math.max(this.#maxBytes / 4, LEAST_BYTES);
      const bySize = taken.toSorted((one, other) => one.size - other.size);
      let sum = 0;
      const small = bySize.filter(({ size }) => {
        sum += size;
        return sum <= LEAST_BYTES;
      });
      if (small.length > 0) again.push(small);
      failed = bySize.slice(small.length);
    }
    for (const { earlierError, writer } of failed) {
      const isKnown = areToBlame && earlierError === undefined;
      writer.notWritten(isKnown ? `they are not stored: ${describeThrown(error)}` : unknownOutcome(error), error);
    }
    // Otherwise the waits of a stalled store would add up.
    if (isTimeout(error) && !isTooLarge) {
      const waiting = [...this.#writers];
      this.#writers.clear();
      for (const writer of waiting) writer.notWritten(unknownOutcome(error), error);
    }
    for (const part of again)
      await this.send(areToBlame ? part : part.map((each) => ({ ...each, earlierError: error })));
  }
}

function sizeOf({ alarms, key, state }: RecordWrite): number {
  return alarms.reduce((sum, { name }) => sum + key.length + name.length, Buffer.byteLength(state ?? ""));
}
