/** How the writes of a task differ from those of a call. */
import type { Clock } from "@rollcall/core";
import { Refusal, titleOf } from "../../kernel/index.js";

/** How much longer than a call's write the writes of tasks wait for the store, in milliseconds. */
const TASK_PATIENCE_MS = 40_000;

/** Whether one run of a task may write. The timers that the run sets share this object. */
export interface RunAccess {
  /** The run has ignored its signal, so its writes throw. */
  isGivenUp?: boolean;
  /** How often the storage had been cleared when the run began. After a further `clear()`, its writes are dropped. */
  clears?: number;
  /** Set once a write was dropped. Nothing may leave the run afterwards, even if the `clear()` is undone. */
  failure?: Error;
  /** The number of the `clear()` that has caused the failure. */
  failedBy?: number;
}

/** See `Turn`. */
interface LaterCall {
  failure: Error | undefined;
  onEnd: (() => void) | undefined;
}

/**
 * Ignores the writes of the runs that began before a `clear()`, which would bring deleted data back. A queue can run the
 * code of a later call in the context of such a run. So an ignored write fails the later calls that are in progress.
 */
export class Clears {
  /** The number of the last `clear()` that was not undone. */
  count = 0;
  /** How often `clear()` was called since the first task began. */
  #attempts = 0;
  #beforeDraft: number | undefined;
  /** The calls in progress, with both numbers at their start. */
  readonly #calls = new Map<LaterCall, readonly [count: number, attempts: number]>();

  /** Whether an ignored write has failed a call in progress. */
  get hasFailedCall(): boolean {
    return [...this.#calls.keys()].some(({ failure }) => failure !== undefined);
  }

  began(call: LaterCall): void {
    if (this.#attempts === 0) return;
    this.#calls.set(call, [this.count, this.#attempts]);
    call.onEnd = () => this.#calls.delete(call);
  }

  /** @param by a run that clears the storage itself may go on writing */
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

  /** Whether a write of a run counts. */
  admits(access: RunAccess, actor: string): boolean {
    if (access.clears === this.count && access.failure === undefined) return true;
    const what = `A task of ${titleOf(actor)} began before the storage was cleared`;
    access.failure ??= new Refusal("NOT_CONFIRMED", `${what}, and can no longer write.`);
    access.failedBy ??= this.count;
    for (const [call, [count, attempts]] of this.#calls) {
      // Spare a call that began while the run could still write, such as the call that clears.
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
  /** Such as `the task "answer"`. */
  readonly title: string;
  readonly runningMs: number;
  /** Never rejects. */
  readonly over: Promise<"finished" | "failed" | "aborted">;
  abort(): void;
}

/**
 * Lets an instance outlast an outage of the store while it has tasks, or unconfirmed writes of tasks. No caller waits
 * for those writes. A call's write fails in time as usual, and takes the instance and its tasks along.
 */
export class TaskPatience {
  /** The number of runs whose end is not confirmed. */
  runs = 0;
  readonly #clock: Clock;
  /** When a call first committed a part of the next write, and of the write in flight. */
  #nextAt = Infinity;
  #inFlightAt = Infinity;
  #overdueSince: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The time for which no call has waited, of a wait that began at `since`. In milliseconds. */
  extraMs(since: number): number {
    return Math.max(0, Math.min(TASK_PATIENCE_MS, this.#nextAt - since, this.#inFlightAt - since));
  }

  /** Whether outputs go on waiting for a permit that is overdue. */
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

  /** @param hasWrite false if the writes that were due have been undone */
  taken(hasWrite: boolean): void {
    if (hasWrite) this.#inFlightAt = this.#nextAt;
    this.#nextAt = Infinity;
  }

  written(): void {
    this.#inFlightAt = Infinity;
  }
}
