import { type Clock, detached, wallTime } from "@rollcall/core";
import { inScope, type OutputScope, outputScope, type TaskRun } from "../../kernel/index.js";
import { type SetAlarm, taskOfAlarm } from "../gate/stored-state.js";
import type { NamedAlarm } from "./alarm-attempts.js";
import type { AlarmedInstance } from "./alarmed-type.js";

export interface TaskHook {
  onTask?(name: string, run: TaskRun): unknown;
}

export interface RunningTaskContext {
  readonly clock: Clock;
  readonly instance: AlarmedInstance;
  /** The signal has aborted while the task runs. */
  readonly onAbort: () => void;
  readonly onFailure: (error: unknown) => void;
  /** @param isDone whether the task has done its work */
  readonly onEnd: (isDone: boolean) => void;
}

/**
 * One run of a task. A task is stored as an alarm, so it is counted, repeated and found after a crash like one. Only its
 * handler differs, which runs outside the mailbox.
 */
export class RunningTask {
  /** Never rejects. */
  readonly over: Promise<void>;
  readonly #context: RunningTaskContext;
  readonly #begun: NamedAlarm;
  readonly #controller = new AbortController();
  readonly #running = Promise.withResolvers<unknown>();
  #scope: OutputScope | undefined;

  /** @param begun its attempt is durable */
  constructor(context: RunningTaskContext, actor: TaskHook, begun: NamedAlarm) {
    const { contents } = context.instance;
    this.#context = context;
    this.#begun = begun;
    contents.runningTasks ??= new Map();
    contents.runningTasks.set(begun[0], this);
    const { promise, reject, resolve } = this.#running;
    detached(() => context.instance.runTimer(() => this.#run(actor).then(resolve, reject)));
    this.over = promise.then(
      () => this.#end(undefined),
      (error: unknown) => this.#end({ error }),
    );
  }

  abort(): void {
    const { instance, onAbort } = this.#context;
    if (this.#controller.signal.aborted) return;
    if (instance.contents.runningTasks?.has(this.#begun[0])) detached(onAbort);
    // The listeners are code of this run, whose messages must wait for its writes.
    detached(() => inScope(this.#scope, () => this.#controller.abort()));
  }

  /** Counts an aborted run as ended. Its code may go on, but can no longer write. */
  giveUp(): void {
    const { contents } = this.#context.instance;
    contents.givenUpTasks = (contents.givenUpTasks ?? new WeakSet()).add(this.#scope as OutputScope);
    this.#running.resolve(undefined);
  }

  async #run(actor: TaskHook): Promise<void> {
    this.#scope = outputScope() as OutputScope;
    this.#scope.onUndoneRead = () => this.abort();
    const [name, { failures: attempt }] = this.#begun;
    const { cell, contents } = this.#context.instance;
    if (cell.isStopping || contents.holdsTasks) this.abort();
    else if (actor.onTask === undefined) throw new Error("the class has no method onTask(name)");
    else
      await actor.onTask(taskOfAlarm(name) as string, { attempt, signal: cell.guardSignal(this.#controller.signal) });
  }

  #end(thrown: { readonly error: unknown } | undefined): void {
    const { clock, instance, onEnd, onFailure } = this.#context;
    const [name, alarm] = this.#begun;
    const undoneRead = this.#scope?.undoneRead;
    const wasAborted = this.#controller.signal.aborted || undoneRead !== undefined;
    if (undoneRead !== undefined) instance.reportTouch("dropped", undoneRead.item);
    instance.contents.runningTasks?.delete(name);
    // The task may have left something running that listens to the signal.
    this.abort();
    const takenBack = { failures: alarm.failures - 1, interruptions: 0, nextAt: Math.floor(wallTime(clock)) };
    if (instance.failure !== undefined) {
      instance.attempts.excuse(this.#begun, takenBack);
      return;
    }
    if (wasAborted) this.#store(Object.assign(alarm, takenBack));
    else if (thrown !== undefined) {
      onFailure(thrown.error);
      instance.attempts.fail(this.#begun);
    } else if (instance.dependsOnDraft(this.#scope) && instance.attempts.isCurrent(this.#begun)) {
      // The task may have ended because of what it has read. So its end joins the draft, and is undone with it.
      this.#store(Object.assign(alarm, takenBack));
      instance.contents.putAlarm(name, undefined);
    } else this.#store(undefined);
    onEnd(!wasAborted && thrown === undefined);
  }

  /** Does nothing if a call has stopped the task, or started it anew. */
  #store(alarm: SetAlarm | undefined): void {
    const { instance } = this.#context;
    if (instance.attempts.isCurrent(this.#begun)) instance.storeAlarm(this.#begun[0], alarm);
  }
}
