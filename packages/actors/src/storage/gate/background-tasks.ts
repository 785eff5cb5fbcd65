import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { detached, Queue } from "@rollcall/core/internal";
import { afterFailure } from "../../kernel/index.js";

/**
 * The first backoff after a background step has rejected, as when a page cannot be written. In milliseconds. A failed
 * delivery of a send or a failed `onSendFailed` normally does not reject: `SendAttempts` gives it a longer backoff.
 */
const FIRST_PAUSE_MS = 20;
/** The longest backoff between two failed steps, unless the task sets its own limit. In milliseconds. */
const LAST_PAUSE_MS = 5_000;

export interface BackgroundTask {
  /** Whether the task has work left. The runner asks before each step, and ends the task if the result is false. */
  isDue(): boolean;
  /** How long the runner has to wait before it begins the task's next step, in milliseconds. */
  pauseMs?(): number;
  /** The longest backoff between two failed steps of this task, in milliseconds. Default: `LAST_PAUSE_MS`. */
  readonly lastPauseMs?: number;
  step(): Promise<void>;
  /** Reports the error of a step. The step is tried again after a backoff. */
  failed(error: unknown): void;
}

/**
 * Runs the work of one actor instance that no caller waits for, such as writing pages or delivering sends. The work
 * runs step by step outside the mailbox, and a failed step is repeated with a backoff until the instance stops.
 */
export class BackgroundTasks {
  readonly #gate: { readonly failure: unknown };
  readonly #clock: Clock;
  readonly #stopped: AbortSignal;
  readonly #atOnce: number;
  readonly #running = new Set<string>();
  #waiting: Queue<() => void> | undefined;
  #steps = 0;

  /** @param atOnce how many steps may run at the same time, over all tasks of this runner */
  constructor(gate: { readonly failure: unknown }, clock: Clock, stopped: AbortSignal, atOnce = 128) {
    this.#atOnce = atOnce;
    this.#gate = gate;
    this.#clock = clock;
    this.#stopped = stopped;
  }

  /**
   * Starts the background task that `create` returns, unless a task with this name is running already. The first step
   * begins asynchronously, after the calling code has finished.
   */
  start(name: string, create: () => BackgroundTask): void {
    if (this.#running.has(name)) return;
    this.#running.add(name);
    void detached(() => this.#run(name, create()));
  }

  async #run(name: string, task: BackgroundTask): Promise<void> {
    for (let failures = 0; this.#gate.failure === undefined && task.isDue();) {
      const pauseMs = task.pauseMs?.() ?? 0;
      if (pauseMs > 0) await this.#sleep(pauseMs);
      try {
        await this.#step(task);
        failures = 0;
      } catch (error) {
        // End the task if the instance has stopped. The record says what is left to do, so the next instance continues
        // the work.
        if (this.#gate.failure !== undefined) break;
        task.failed(error);
        await this.#sleep(afterFailure(++failures, FIRST_PAUSE_MS, task.lastPauseMs ?? LAST_PAUSE_MS));
      }
    }
    this.#running.delete(name);
  }

  #sleep(delayMs: number): Promise<unknown> {
    // Derive a signal for each sleep, because Node.js warns of many listeners on one signal.
    return sleep(this.#clock, delayMs, AbortSignal.any([this.#stopped]));
  }

  async #step(task: BackgroundTask): Promise<void> {
    await (this.#steps++ < this.#atOnce || this.#turn());
    try {
      if (this.#gate.failure === undefined) await task.step();
    } finally {
      this.#steps--;
      this.#waiting?.shift()?.();
    }
  }

  #turn(): Promise<void> {
    this.#waiting ??= new Queue();
    return new Promise((resolve) => this.#waiting?.push(resolve));
  }
}
