import { type Clock, detached, sleep } from "@rollcall/core";
import { backoffMs, Queue } from "@rollcall/core/internal";
import { hashText } from "@rollcall/membership/internal";

/** Number of steps of one instance that run at a time. */
const AT_ONCE = 128;
const LAST_PAUSE_MS = 5_000;

export interface Chore {
  /** Asked before each step. */
  isDue(): boolean;
  step(): Promise<void>;
  /** The step is tried again after a backoff. */
  failed(error: unknown): void;
}

/** Runs the work of one instance that no caller waits for, outside its mailbox, until the instance stops. */
export class Chores {
  readonly #gate: { readonly failure: unknown };
  readonly #clock: Clock;
  readonly #stopped: AbortSignal;
  readonly #running = new Set<string>();
  #waiting: Queue<() => void> | undefined;
  #steps = 0;

  constructor(gate: { readonly failure: unknown }, clock: Clock, stopped: AbortSignal) {
    this.#gate = gate;
    this.#clock = clock;
    this.#stopped = stopped;
  }

  /** Does nothing while a chore of that name runs. The first step begins after the current task. */
  start(name: string, create: () => Chore): void {
    if (this.#running.has(name)) return;
    this.#running.add(name);
    void detached(() => this.#run(name, create()));
  }

  async #run(name: string, chore: Chore): Promise<void> {
    for (let failures = 0; this.#gate.failure === undefined && chore.isDue(); ) {
      const begunAt = this.#clock.now();
      try {
        await this.#step(chore);
        failures = 0;
      } catch (error) {
        // The record has all that is left to do, and the next instance goes on.
        if (this.#gate.failure !== undefined) break;
        chore.failed(error);
        // Two receivers that have timed out waiting for each other must not meet again.
        const now = this.#clock.now();
        const jitterMs = (Math.min(now - begunAt, LAST_PAUSE_MS) / 2) * ((hashText(name + now).low >>> 0) / 2 ** 32);
        // A signal of its own, because Node.js warns of many listeners on one.
        await sleep(this.#clock, backoffMs(failures++, 20, LAST_PAUSE_MS) + jitterMs, AbortSignal.any([this.#stopped]));
      }
    }
    this.#running.delete(name);
  }

  async #step(chore: Chore): Promise<void> {
    await (this.#steps++ < AT_ONCE || this.#turn());
    try {
      if (this.#gate.failure === undefined) await chore.step();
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
