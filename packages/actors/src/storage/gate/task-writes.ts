/**
 * How the writes of a task (`onTask`) differ from those of a call: they are ignored after `storage.clear()` has stopped
 * the task, and they wait longer for a store that is unavailable.
 */
import type { Clock } from "@rollcall/core";
import { Refusal, titleOf } from "../../kernel/index.js";

/** How much longer than a call's write the writes of tasks wait for the store, in milliseconds. */
const TASK_PATIENCE_MS = 40_000;

/** Whether one run of a task may write. The timers that the run sets share this object. */
export interface RunAccess {
  /** Set once the node has stopped waiting for the run, because it ignored its abort signal. Its writes then throw. */
  isGivenUp?: boolean;
  /**
   * The value of `Clears.count` when the run began. If other code calls `storage.clear()` afterwards, the numbers
   * differ, and the writes of the task's run are ignored, so that it cannot bring deleted data back.
   */
  clears?: number;
  /**
   * The error for the calls and flushes of a task's run, set once one of its writes was ignored because of
   * `storage.clear()`. Nothing may leave the run afterwards, even if the `clear()` is undone.
   */
  failure?: Error;
  /**
   * The sequence number of the `storage.clear()` that has caused the first write of the run to be ignored. It helps to
   * tell which calls began after that `clear()`, and have to fail too.
   */
  failedBy?: number;
}

/** A call that began after `storage.clear()`. `Clears` fails it if a write is ignored that may be the call's own. */
interface LaterCall {
  failure: Error | undefined;
  onEnd: (() => void) | undefined;
}

/**
 * Keeps tasks from bringing deleted data back: ignores the writes of the runs that began before a `storage.clear()`.
 *
 * Only the asynchronous context says which run has made a write, and it can mislead: if the program has a queue of jobs
 * that such a run has started, the job of a later call runs in the context of that run. That call's write is then
 * ignored too, and the call must not succeed. So an ignored write fails all calls in progress that began after the
 * `clear()`.
 */
export class Clears {
  /**
   * The sequence number of the last `storage.clear()` that was not undone. Only the runs of tasks that have this number
   * may write, so earlier runs cannot bring deleted data back.
   */
  count = 0;
  /**
   * How often `storage.clear()` was called since the first task began, including the calls that were undone. Gives each
   * `clear()` its sequence number.
   */
  #attempts = 0;
  #beforeDraft: number | undefined;
  /**
   * The calls in progress that began after a `storage.clear()`. If a task's write is ignored, it may really belong to
   * one of them, which then has to fail. Each has `count` and `#attempts` at its start.
   */
  readonly #calls = new Map<LaterCall, readonly [count: number, attempts: number]>();

  /** Whether a call in progress has to fail because a write was ignored after `storage.clear()`. */
  get hasFailedCall(): boolean {
    return [...this.#calls.keys()].some(({ failure }) => failure !== undefined);
  }

  began(call: LaterCall): void {
    if (this.#attempts === 0) return;
    this.#calls.set(call, [this.count, this.#attempts]);
    call.onEnd = () => this.#calls.delete(call);
  }

  /**
   * Notes a `storage.clear()`, after which the tasks in progress may no longer write.
   *
   * @param by the work that clears. If it is the run of a task, that run may go on writing
   */
  cleared(by: { readonly isOver: boolean; readonly access: RunAccess | undefined } | undefined): void {
    if (by?.isOver === false) this.#beforeDraft ??= this.count;
    this.count = ++this.#attempts;
    if (by?.access !== undefined) by.access.clears = this.count;
  }

  sealed(): void {
    this.#beforeDraft = undefined;
  }

  undone(): void {
    this.count = this.#beforeDraft ?? this.count;
  }

  /**
   * Whether a write of a task's run may be applied. False if the storage was cleared since the run began. In that case,
   * the further calls and messages of the run are refused, and the calls in progress that began after the `clear()`
   * fail, because the write may have been theirs.
   */
  admits(access: RunAccess, actor: string): boolean {
    if (access.clears === this.count && access.failure === undefined) return true;
    const what = `A task of ${titleOf(actor)} began before the storage was cleared`;
    access.failure ??= new Refusal("NOT_CONFIRMED", `${what}, and can no longer write.`);
    access.failedBy ??= this.count;
    for (const [call, [count, attempts]] of this.#calls) {
      // Do not fail a call that began while the run could still write, such as the call that has cleared the storage.
      if (count === access.clears && attempts < access.failedBy) continue;
      const advice =
        "Check the task's signal before it writes, and pass the jobs of a queue through AsyncResource.bind";
      const message = `${what}, so a write in its context was ignored. That write may belong to this call. ${advice}.`;
      call.failure ??= new Refusal("NOT_CONFIRMED", message, { actor });
    }
    return false;
  }
}

export interface TaskInProgress {
  /** Names the task in messages, such as `the task "answer"`. */
  readonly title: string;
  readonly runningMs: number;
  /** Resolves with the outcome when this run of the task has ended. Never rejects. */
  readonly over: Promise<"finished" | "failed" | "aborted">;
  abort(): void;
}

/**
 * Lets an instance outlast an outage of the store while it has tasks, or unconfirmed writes of tasks. No caller waits
 * for those writes, so they can wait longer. The write of a call still fails after the usual time, and the instance
 * then stops together with its tasks.
 */
export class TaskPatience {
  /** The number of task runs that are in progress, or whose end the store has not confirmed yet. */
  runs = 0;
  readonly #clock: Clock;
  /**
   * When a call first had a write waiting for the next commit. A caller waits from then on, so the extra time that
   * tasks get for the store stops growing (see `extraMs`). Infinity if no call has a part in that commit.
   */
  #nextAt = Infinity;
  /** Like `#nextAt`, for the commit that is in flight. */
  #inFlightAt = Infinity;
  #overdueSince: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * How much longer than usual a write may wait for the store, in milliseconds. That is the time from `since`, when the
   * wait began, until a call added a write of its own, and at most `TASK_PATIENCE_MS`.
   */
  extraMs(since: number): number {
    return Math.max(0, Math.min(TASK_PATIENCE_MS, this.#nextAt - since, this.#inFlightAt - since));
  }

  /**
   * Whether held messages may go on waiting although the store is overdue to confirm that this node still owns the
   * actor. True until the extra time for tasks is used up.
   */
  awaitsPermit(): boolean {
    const now = this.#clock.now();
    this.#overdueSince ??= now;
    return now < this.#overdueSince + this.extraMs(this.#overdueSince);
  }

  permitted(): void {
    this.#overdueSince = undefined;
  }

  callCommits(): void {
    this.#nextAt = Math.min(this.#nextAt, this.#clock.now());
  }

  /**
   * Called when a commit takes the waiting writes, so that the time at which a call joined them (`#nextAt`) now counts
   * for the commit in flight.
   *
   * @param hasWrite false if nothing is sent, for example because the writes that were due have been undone
   */
  taken(hasWrite: boolean): void {
    if (hasWrite) this.#inFlightAt = this.#nextAt;
    this.#nextAt = Infinity;
  }

  written(): void {
    this.#inFlightAt = Infinity;
  }
}
