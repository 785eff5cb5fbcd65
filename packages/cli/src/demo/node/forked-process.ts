import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Clock } from "@rollcall/core";
import { DeadlineTimer } from "@rollcall/core/internal";

/** How many characters of the process's latest stderr output are kept. */
const STDERR_LENGTH = 2_000;

export interface ProcessListener<Report> {
  reported(report: Report): void;
  /** Called once, after the last report. */
  exited(code: number | null, signal: NodeJS.Signals | null): void;
}

/** The demo's handle of a process of a node. The creator has to make sure that the process ends. */
export class ForkedProcess<Order extends object, Report> {
  readonly #child: ChildProcess;
  #stderr = "";

  constructor(program: URL, listener: ProcessListener<Report>) {
    // The child must not inherit options such as the debugger's port.
    this.#child = fork(fileURLToPath(program), { execArgv: [], stdio: ["ignore", "ignore", "pipe", "ipc"] });
    this.#child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-STDERR_LENGTH);
    });
    this.#child.on("message", (report: Report) => listener.reported(report));
    // Unlike `exit`, `close` comes after the last output was read.
    this.#child.on("close", (code, signal) => listener.exited(code, signal));
    this.#child.on("error", (error) => {
      this.#stderr += error.message;
      if (this.#child.pid === undefined) listener.exited(null, null);
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** The end of what the process wrote to stderr. */
  get stderr(): string {
    return this.#stderr.trim();
  }

  /** Sends SIGKILL. */
  kill(): void {
    this.#child.kill("SIGKILL");
  }

  /** Does nothing if the process has ended. */
  order(order: Order): void {
    // If the process ends before it reads the order, its exit is reported.
    if (this.#child.connected) this.#child.send(order, () => {});
  }
}

/** Waits for a condition on the processes of the demo. Supports one wait at a time. */
export class ConditionWait {
  /** Checks the condition again. The owner calls it after each change. */
  check = () => {};

  /** Also resolves after the time limit or when the signal aborts. */
  until(clock: Clock, condition: () => boolean, withinMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const finish = () => {
        this.check = () => {};
        timer.stop();
        signal?.removeEventListener("abort", finish);
        resolve();
      };
      const timer = new DeadlineTimer(clock, finish);
      timer.ringAt(clock.now() + withinMs);
      signal?.addEventListener("abort", finish);
      this.check = () => {
        if (signal?.aborted || condition()) finish();
      };
      this.check();
    });
  }
}
