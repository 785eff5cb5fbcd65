import { detached } from "@rollcall/core/internal";
import { inScope, type OutputScope, outputScope } from "../../kernel/index.js";

/** What an `ActivationTask` needs from the `Activation` of the worker whose `run` it executes. */
interface TaskOwner {
  task: ActivationTask | undefined;
  readonly stored: { runTimer(callback: () => unknown): void } | undefined;
  taskBegan(task: ActivationTask): void;
  taskEnded(): void;
}

/** How a task has ended. */
export interface TaskEnd {
  /** Whether the task had been told to stop, through its signal, before it ended. */
  readonly wasAborted: boolean;
  /** What the task threw. Undefined if the task returned normally, or the node stopped waiting for it. */
  readonly thrown?: { readonly error: unknown };
}

/**
 * Runs work of an instance outside its mailbox, such as `run` of a worker, with a signal that aborts the work. The
 * instance is not idle meanwhile, and its stop waits until the work has ended.
 */
export class ActivationTask {
  readonly #controller = new AbortController();
  readonly #activation: TaskOwner;
  readonly #onEnd: (end: TaskEnd) => void;
  /** The scope that holds the task's messages back until its writes are stored. Undefined without a storage. */
  #scope: OutputScope | undefined;
  #over: PromiseWithResolvers<void> | undefined;

  /** Begins the work. @param onEnd is called once, and never before the constructor has returned */
  constructor(activation: TaskOwner, work: (signal: AbortSignal) => unknown, onEnd: (end: TaskEnd) => void) {
    this.#activation = activation;
    this.#onEnd = onEnd;
    activation.taskBegan(this);
    const { stored } = activation;
    const begin = async () => {
      this.#scope = outputScope();
      await work(this.#controller.signal);
    };
    const { promise: running, reject, resolve } = Promise.withResolvers<void>();
    detached(() => (stored ?? UNSCOPED).runTimer(() => begin().then(resolve, reject)));
    running.then(
      () => this.#end(),
      (error: unknown) => this.#end({ error }),
    );
  }

  abort(): void {
    if (this.#controller.signal.aborted) return;
    // Abort in the scope of the storage: the listeners are code of the worker, whose messages must wait for its writes.
    detached(() => inScope(this.#scope, () => this.#controller.abort()));
  }

  /** Aborts the signal of the work. Resolves when the work has ended, or the node has stopped waiting for it. */
  stop(): Promise<void> {
    this.#over ??= Promise.withResolvers();
    this.abort();
    return this.#over.promise;
  }

  /** Aborts the work, and ends the task without waiting for the work. */
  giveUp(): void {
    this.abort();
    this.#end();
  }

  #end(thrown?: TaskEnd["thrown"]): void {
    if (this.#activation.task !== this) return;
    const wasAborted = this.#controller.signal.aborted;
    // Abort after a normal end, too: the work may have left something running that listens to the signal.
    this.abort();
    this.#activation.taskEnded();
    this.#over?.resolve();
    this.#onEnd({ wasAborted, ...(thrown && { thrown }) });
  }
}

const UNSCOPED = { runTimer: (callback: () => unknown): void => void callback() };
