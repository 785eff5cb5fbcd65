import type { Clock } from "@rollcall/core";
import { detached, wallTime } from "@rollcall/core/internal";
import { inScope, type OutputScope, outputScope, type TaskRun } from "../../kernel/index.js";
import { describeItem } from "../gate/item.js";
import { type SetAlarm, taskOfAlarm } from "../gate/stored-state.js";
import type { RunAccess, TaskInProgress } from "../gate/task-writes.js";
import type { NamedAlarm } from "./alarm-attempts.js";
import type { AlarmedInstance } from "./alarmed-type.js";

/**
 * If the instance has to restart this soon after a task began (see `Taint`), the run counts as a failed attempt, so
 * that a task that causes the restart each time backs off. A longer run is repeated without counting. In milliseconds.
 */
const YOUNG_MS = 10_000;

export interface TaskHook {
  onTask?(name: string, run: TaskRun): unknown;
}

export interface RunningTaskContext {
  readonly clock: Clock;
  readonly instance: AlarmedInstance;
  /** Calls `run` in the context of the call that has started the task. */
  readonly enter: (run: () => unknown) => unknown;
  /** Called when the task's signal aborts while the task is still running. */
  readonly onAbort: () => void;
  readonly onFailure: (error: unknown) => void;
  /** Called when the run has ended, unless its instance has failed. */
  readonly onEnd: () => void;
}

/**
 * One run of `onTask`. A task is stored as an alarm, so it is counted, repeated and found after a crash like an alarm.
 * Only its handler differs: `onTask` runs outside the mailbox, so the actor handles calls meanwhile.
 */
export class RunningTask implements TaskInProgress {
  readonly over: TaskInProgress["over"];
  readonly #access: RunAccess = {};
  /** Whether the run has got as far as `onTask`. Stays false if the instance had to stop or move before that. */
  hasBegun = false;
  readonly #begunAt: number;
  readonly #context: RunningTaskContext;
  readonly #begun: NamedAlarm;
  readonly #controller = new AbortController();
  readonly #running = Promise.withResolvers<unknown>();
  #scope: OutputScope | undefined;
  /**
   * Whether the run has called `stopTask` for its own task, which it does so that its end commits together with its
   * result. Such a run counts as finished, and not as aborted.
   */
  #hasStoppedItself = false;

  /** Begins the run at once. @param begun the alarm of the task, whose attempt has to be durable already */
  constructor(context: RunningTaskContext, actor: TaskHook, begun: NamedAlarm) {
    const { contents } = context.instance;
    this.#context = context;
    this.#begun = begun;
    this.#begunAt = context.clock.now();
    contents.runningTasks ??= new Map();
    contents.runningTasks.set(begun[0], this);
    const { promise, reject, resolve } = this.#running;
    detached(() => context.instance.runTask(this.#access, () => this.#run(actor).then(resolve, reject)));
    this.over = promise.then(
      () => this.#end(undefined),
      (error: unknown) => this.#end({ error }),
    );
  }

  get title(): string {
    return describeItem(["alarm", this.#begun[0]]);
  }

  get runningMs(): number {
    return Math.round(this.#context.clock.now() - this.#begunAt);
  }

  abort(): void {
    const { instance, onAbort } = this.#context;
    if (this.#controller.signal.aborted) return;
    this.#hasStoppedItself = outputScope() === this.#scope && !instance.contents.alarms.has(this.#begun[0]);
    if (instance.contents.runningTasks?.has(this.#begun[0])) detached(onAbort);
    // Abort in the scope of the run. The abort listeners are code of this run, so their messages must wait for its
    // writes.
    detached(() => inScope(this.#scope, () => this.#controller.abort()));
  }

  /** Stops waiting for a run that ignores its abort, and counts it as ended. Its code may go on, but cannot write. */
  giveUp(): void {
    this.#access.isGivenUp = true;
    this.#running.resolve(undefined);
  }

  async #run(actor: TaskHook): Promise<void> {
    this.#scope = outputScope() as OutputScope;
    const [name, { failures: attempt }] = this.#begun;
    const { cell, contents } = this.#context.instance;
    if (cell.isStopping || contents.holdsTasks) this.abort();
    else if (actor.onTask === undefined) throw new Error("the class has no method onTask(name)");
    const signal = cell.guardSignal(this.#controller.signal);
    // Check the signal again just before `onTask`, and enter the run's scope again. An interceptor can delay the run,
    // and call it from another context.
    const run = () => signal.aborted || actor.onTask?.(taskOfAlarm(name) as string, { attempt, signal });
    this.hasBegun = !signal.aborted;
    if (this.hasBegun) await this.#context.enter(() => inScope(this.#scope, run));
  }

  #end(thrown: { readonly error: unknown } | undefined): Awaited<TaskInProgress["over"]> {
    const { clock, instance, onEnd, onFailure } = this.#context;
    const [name, alarm] = this.#begun;
    const wasAborted = this.#controller.signal.aborted || instance.draft.taint !== undefined;
    instance.contents.runningTasks?.delete(name);
    // Abort the signal even after a normal end. The task may have left something running that listens to it.
    this.abort();
    const takenBack = { failures: alarm.failures - 1, interruptions: 0, nextAt: Math.floor(wallTime(clock)) };
    // Remember in memory that this attempt was no crash. The last write of an instance can fail, and the next instance
    // would then find an attempt that has never ended.
    if (instance.failure !== undefined || (wasAborted && instance.cell.isStopping))
      instance.attempts.excuse(this.#begun, takenBack);
    if (instance.failure !== undefined) return "aborted";
    // If the instance has to restart soon after the run began, count a failure and back off, because the task may cause
    // that restart each time.
    if (instance.draft.taint !== undefined && this.hasBegun && this.runningMs < YOUNG_MS)
      instance.attempts.fail(this.#begun);
    else if (wasAborted) this.#store(Object.assign(alarm, takenBack));
    else if (thrown !== undefined) {
      onFailure(thrown.error);
      instance.attempts.fail(this.#begun);
    } else if (instance.draft.touched !== undefined && instance.attempts.isCurrent(this.#begun)) {
      // This task or other work has read an uncommitted write of a running method, and the task may have ended because
      // of what it has read. So the deletion of the task joins that method's writes, and is undone if the method
      // throws.
      this.#store(Object.assign(alarm, takenBack));
      instance.contents.putAlarm(name, undefined);
    } else this.#store(undefined);
    instance.taskEnded(this.#scope);
    onEnd();
    if (this.#hasStoppedItself && thrown === undefined) return "finished";
    return wasAborted ? "aborted" : thrown === undefined ? "finished" : "failed";
  }

  /**
   * Stores the task's alarm after this run, or deletes it if `alarm` is undefined. Does nothing if a call has stopped
   * the task meanwhile, or started it anew.
   */
  #store(alarm: SetAlarm | undefined): void {
    const { instance } = this.#context;
    if (instance.attempts.isCurrent(this.#begun)) instance.draft.storeAlarm(this.#begun[0], alarm);
  }
}
