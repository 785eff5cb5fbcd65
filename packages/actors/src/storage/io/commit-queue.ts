import type { Clock, Timer } from "@rollcall/core";
import { blameOf, DeadlineTimer, describeThrown, isReadOnly } from "@rollcall/core/internal";
import type { RecordWrite, WriteResult } from "@rollcall/core/store";
import { BATCH_BYTES, BATCH_ENTRIES } from "./batch-limits.js";
import { isTimeout, isTransient, type Judge } from "./failed-requests.js";
import { type Outage, type Patience, patienceOf } from "./outage.js";
import { RequestWindow } from "./request-window.js";
import { type TakenWrite, takeWrite, unknownOutcome, type Writer } from "./writer.js";

/**
 * The lowest value of the limit on a commit's size, in bytes (see `costOf`). After a timeout, commits get smaller so
 * that they can end in time, but not below this. Each successful commit raises the limit by this much again.
 */
const LEAST_COST = BATCH_BYTES / 16;

export interface CommitQueueContext {
  readonly clock: Clock;
  readonly judge: Judge;
  readonly outage: Outage;
  readonly callTimeoutMs: number;
  /**
   * When this many writes are queued or in flight, the queue splits them between two overlapping commits. The process
   * then prepares one commit while the database works on the other. If the number is infinite, the queue waits for each
   * commit before it begins the next.
   */
  readonly splitWrites: number;
  readonly commit: (writes: readonly RecordWrite[], bytes: number) => Promise<readonly WriteResult[]>;
  readonly onFenced: (fenced: readonly TakenWrite[], queue: CommitQueue) => void;
}

/**
 * Gathers the writes of many actors into commits, and repeats the writes that have failed for a passing reason.
 *
 * One or two commits are in flight, or a few on a distant store. The next commit takes the writes that have gathered
 * meanwhile. So a lone write waits for nothing, and many writes share a commit. During an outage, writes wait.
 */
export class CommitQueue {
  readonly #context: CommitQueueContext;
  #writers = new Set<Writer>();
  /** The writers that were taken out of the queue to wait for the end of an outage. */
  readonly #held = new Set<Writer>();
  /**
   * When the queue last became non-empty, or sent a commit. The time that a queued write may wait in an outage counts
   * from then.
   */
  #queuedAt = 0;
  /** The timer that begins the next commits. Set while they are scheduled, so that they are not scheduled twice. */
  #committing: Timer | undefined;
  readonly #inFlight = new RequestWindow();
  readonly #opening: DeadlineTimer;
  #maxCost = BATCH_BYTES;
  #isStopped = false;

  constructor(context: CommitQueueContext) {
    this.#context = context;
    this.#opening = new DeadlineTimer(context.clock, () => this.#commitSoon());
  }

  /**
   * Queues a writer. The writer is asked for its write only when the next commit begins, so that the write includes all
   * changes until then.
   */
  write(writer: Writer): void {
    if (this.#writers.size === 0) this.#queuedAt = this.#context.clock.now();
    this.#writers.add(writer);
    this.#commitSoon();
  }

  stop(): void {
    this.#isStopped = true;
    this.#committing?.cancel();
    this.#opening.stop();
    this.#writers.clear();
  }

  /**
   * Sends writes that have been taken from their writers as one commit, and tells each writer the outcome. A write that
   * has failed, or was fenced (its record had another version), may be tried again first.
   */
  async send(taken: readonly TakenWrite[]): Promise<void> {
    const { clock, commit, onFenced } = this.#context;
    const writes = taken.map(({ write }) => write);
    const begunAt = clock.now();
    const deadlines = taken.every(({ unknown }) => unknown) ? taken.map((each) => this.#failAtDeadline(each)) : [];
    let results: readonly WriteResult[];
    try {
      results = await commit(
        writes,
        taken.reduce((sum, { bytes }) => sum + bytes, 0),
      );
    } catch (error) {
      for (const deadline of deadlines) deadline.cancel();
      return await this.#failed(error, taken, begunAt);
    }
    for (const deadline of deadlines) deadline.cancel();
    this.#maxCost = Math.min(this.#maxCost + LEAST_COST, BATCH_BYTES);
    for (const [at, { write, writer }] of taken.entries()) if (results[at] === "ok") writer.written(write.version);
    if (!results.includes("fenced")) return;
    const fenced = taken.filter((_, at) => results[at] !== "ok");
    const unexpected = fenced.filter(({ writer }) => writer.fenced === undefined);
    for (const { writer } of fenced) writer.fenced?.();
    if (unexpected.length > 0) onFenced(unexpected, this);
  }

  /**
   * Sends writes with an unknown outcome again when the store responds, for as long as their callers wait. The store
   * applies a write only if the record still has the write's version, and so at most once.
   */
  async repeat(taken: readonly TakenWrite[], error: unknown, begunAt: number): Promise<void> {
    const waits = taken.map(async (each) => {
      const again = afterFailure(each, error, begunAt);
      const { unknown, writer } = again;
      // Do not repeat the removal of an empty record: no caller waits for it, and it would delay a move.
      const shouldRetry = writer.fenced === undefined && !isRemoval(each);
      if (shouldRetry && isTransient(error) && (await this.#wait(writer, unknown.since, unknown.failures)))
        return [again];
      writer.notWritten(unknownOutcome(error), error);
      return [];
    });
    const left = (await Promise.all(waits)).flat().sort((one, other) => one.cost - other.cost);
    while (left.length > 0) await this.send(left.splice(0, fitting(left, this.#maxCost)));
  }

  /**
   * Repeats writes whose records another transaction keeps locked, as long as another attempt can end before their
   * calls time out. The attempts run beside the queue, so that other writes do not wait for them.
   */
  async #awaitUnlock(taken: readonly TakenWrite[], error: unknown, begunAt: number): Promise<void> {
    const attemptMs = this.#context.clock.now() - begunAt;
    const waits = taken.map(async (each) => {
      const { failures = 1, since = begunAt } = each.locked ?? {};
      // Ignore the extra time that the write of a task gets in an outage. Each attempt on a locked record blocks a
      // connection to the database, which other actors need.
      const patience = {
        ...this.#patienceOf(each.writer, since - attemptMs),
        forMs: this.#callPatienceMs(each.writer),
      };
      const mayRepeat = await this.#context.outage.wait(patience, failures + 1);
      if (!mayRepeat) refuse(each, error);
      return mayRepeat ? [{ ...each, locked: { since, failures: failures + 1 } }] : [];
    });
    const left = (await Promise.all(waits)).flat();
    if (left.length > 0) await this.send(left);
  }

  /**
   * Repeats writes that a read-only store has refused, when the store takes writes again. Fails those that cannot wait
   * for so long.
   */
  async #repeatRefused(taken: readonly TakenWrite[], error: unknown, begunAt: number): Promise<void> {
    const left: TakenWrite[] = [];
    const waits = taken.map(async (each) => {
      const { failures = 0, since = begunAt } = each.locked ?? {};
      if (await this.#awaitWritable(each.writer, error, since, failures + 1))
        left.push({ ...each, locked: { since, failures: failures + 1 } });
    });
    await Promise.all(waits);
    if (left.length > 0) await this.send(left);
  }

  /**
   * Waits until a read-only store takes writes again, and fails the write as not stored if that takes too long. Only
   * for a writer whose record is certainly unchanged.
   *
   * @returns false if the write has failed
   */
  async #awaitWritable(writer: Writer, error: unknown, since: number, failures: number): Promise<boolean> {
    writer.refused?.();
    if (await this.#wait(writer, since, failures)) return true;
    writer.unchanged?.();
    writer.notWritten(notStored(error), error);
    return false;
  }

  /** Fails a repeated write shortly before its calls time out, because a timeout tells the callers no reason. */
  #failAtDeadline({ unknown, writer }: TakenWrite): Timer {
    const { clock } = this.#context;
    const { error, since = 0 } = unknown ?? {};
    const leftMs = since + this.#patienceOf(writer, since).forMs - clock.now();
    return clock.schedule(Math.max(0, leftMs), () => writer.notWritten(unknownOutcome(error), error));
  }

  #callPatienceMs(writer: Writer): number {
    return patienceOf(Math.max(writer.timeoutMs ?? 0, this.#context.callTimeoutMs));
  }

  #patienceOf(writer: Writer, since: number): Patience {
    const ofCalls = () => this.#callPatienceMs(writer);
    const atFirstMs = ofCalls();
    return {
      since,
      get forMs() {
        const extraMs = writer.extraPatienceMs?.(since) ?? 0;
        return extraMs === 0 ? atFirstMs : extraMs + ofCalls();
      },
      isWanted: () => writer.hasGivenUp !== true,
    };
  }

  #wait(writer: Writer, since: number, failures: number): Promise<boolean> {
    return this.#context.outage.wait(this.#patienceOf(writer, since), failures);
  }

  /** Schedules commits for the end of the event loop's turn, so that the calls of one turn share a request. */
  #commitSoon(): void {
    if (this.#committing !== undefined || !this.#mayCommit()) return;
    this.#committing = this.#context.clock.schedule(0, () => {
      const { error } = this.#context.outage;
      if (error !== undefined) for (const writer of this.#writers) void this.#hold(writer, error);
      while (this.#mayCommit()) void this.#commit();
      // Use a new set, to save memory. Once a set is long-lived, V8 frees the internal tables that it leaves behind
      // only in a full garbage collection.
      if (this.#writers.size === 0) this.#writers = new Set();
      this.#committing = undefined;
    });
  }

  async #hold(writer: Writer, error: unknown): Promise<void> {
    if (writer.fenced !== undefined) return;
    this.#writers.delete(writer);
    const isRefused = isReadOnly(error);
    // Do not let a writer wait for the end of the outage twice. If a read-only store has refused the writer's write in
    // flight, that write has a wait of its own, and the writer returns to the queue afterwards.
    if (this.#held.has(writer) || (isRefused && writer.isWriting)) return;
    this.#held.add(writer);
    const works = await (isRefused
      ? this.#awaitWritable(writer, error, this.#queuedAt, 0)
      : this.#wait(writer, this.#queuedAt, 0));
    this.#held.delete(writer);
    if (works) this.write(writer);
    else if (!isRefused) writer.notWritten(unknownOutcome(this.#context.outage.error ?? error), error);
  }

  #mayCommit(): boolean {
    const { clock, splitWrites } = this.#context;
    const { entries, requests } = this.#inFlight;
    if (this.#writers.size === 0 || this.#isStopped) return false;
    if (requests === 0 || (requests === 1 && entries + this.#writers.size >= splitWrites)) return true;
    if (splitWrites === Infinity || this.#maxCost < BATCH_BYTES) return false;
    const now = clock.now();
    const opensAt = this.#inFlight.opensAt(this.#writers.size, now);
    if (opensAt > now) this.#opening.ringBy(opensAt);
    return opensAt <= now;
  }

  async #commit(): Promise<void> {
    const writes: TakenWrite[] = [];
    const inFlight = this.#inFlight;
    const all = inFlight.entries + this.#writers.size;
    const most = Math.min(all < this.#context.splitWrites ? all : all / 2, BATCH_ENTRIES);
    let cost = 0;
    for (const writer of this.#writers) {
      this.#writers.delete(writer);
      const taken = takeWrite(writer);
      if (taken === undefined) continue;
      cost += taken.cost;
      if (writes.push(taken) >= most || cost >= this.#maxCost) break;
    }
    if (writes.length === 0) return;
    this.#queuedAt = this.#context.clock.now();
    const request = inFlight.sent(writes.length, this.#queuedAt);
    await this.send(writes);
    inFlight.ended(request, this.#context.clock.now());
    this.#commitSoon();
  }

  async #failed(error: unknown, taken: readonly TakenWrite[], begunAt: number): Promise<void> {
    const { again, areToBlame, failed } = await this.#context.judge(error, taken, ({ write }) => write, begunAt);
    if (isTimeout(error)) {
      const cost = taken.reduce((sum, each) => sum + each.cost, 0);
      this.#maxCost = Math.max(Math.min(this.#maxCost, cost) / 4, LEAST_COST);
    }
    if (isReadOnly(error)) {
      void this.#repeatRefused(failed.filter(isUntouched), error, begunAt);
      void this.repeat(
        failed.filter((each) => !isUntouched(each)),
        error,
        begunAt,
      );
    } else if (!areToBlame) void this.repeat(failed, error, begunAt);
    else if (blameOf(error).locked.length > 0) void this.#awaitUnlock(failed, error, begunAt);
    else for (const each of failed) refuse(each, error);
    for (const part of again)
      await this.send(areToBlame || isReadOnly(error) ? part : part.map((each) => afterFailure(each, error, begunAt)));
  }
}

/** Fails a write that the store has rejected in this attempt. An earlier attempt may still have been applied. */
function refuse({ unknown, writer }: TakenWrite, error: unknown): void {
  writer.notWritten(unknown ? unknownOutcome(error) : notStored(error), error);
}

const notStored = (error: unknown) => `they are not stored: ${describeThrown(error)}`;

/**
 * Whether a write that a read-only store has refused has certainly left its actor's record unchanged, in all attempts.
 * If it fails in the end, its callers can be told that it is not stored. False for the removal of a record, so that it
 * goes to `repeat`, which gives it up at once.
 */
function isUntouched(taken: TakenWrite): boolean {
  return taken.writer.unchanged !== undefined && !taken.unknown && !taken.isReclaimed && !isRemoval(taken);
}

function isRemoval({ isReclaimed, write }: TakenWrite): boolean {
  return write.isLast === true && write.state === undefined && write.guard === undefined && !isReclaimed;
}

function afterFailure(taken: TakenWrite, error: unknown, begunAt: number) {
  const { failures = 0, since = begunAt } = taken.unknown ?? {};
  return { ...taken, unknown: { error, since, failures: failures + 1 } };
}

/** How many writes from the start of the list fit into one commit of `maxCost`. At least one does. */
function fitting(taken: readonly TakenWrite[], maxCost: number): number {
  let sum = 0;
  const over = taken.findIndex(({ cost }) => {
    sum += cost;
    return sum > maxCost;
  });
  return over === -1 ? taken.length : Math.max(over, 1);
}
