import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { IN_TIME_MS, WaitTimeoutError } from "../timeouts.ts";

export interface ChildOptions {
  readonly env?: NodeJS.ProcessEnv;
}

/** A long-running process and its output lines. The owner has to kill it. */
export class Child {
  /** The lines of both outputs. */
  readonly lines: string[] = [];
  readonly exited: Promise<void>;
  readonly #child: ChildProcess;
  /** Set when the process has exited by itself. */
  exitCode: number | null = null;
  #read = 0;
  #over = false;
  readonly #waiting = new Set<() => void>();

  constructor(command: readonly [string, ...string[]], { env }: ChildOptions = {}) {
    const [file, ...args] = command;
    const stdio = ["ignore", "pipe", "pipe"] as ["ignore", "pipe", "pipe"];
    const child = spawn(file, args, { stdio, ...(env && { env: { ...process.env, ...env } }) });
    this.#child = child;
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on("line", (line) => {
        this.lines.push(line);
        this.#wake();
      });
    }
    const ended = (error?: unknown) => {
      if (error instanceof Error) this.lines.push(error.message);
      this.#over = true;
      this.#wake();
    };
    this.exited = once(child, "close").then(([code]) => {
      this.exitCode = code;
      ended();
    }, ended);
  }

  /** Undefined if the process could not be started. */
  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** The next line that `accepts` takes, after the one that the last call returned. See {@link find}. */
  async line(accepts: (line: string) => boolean, withinMs?: number): Promise<string> {
    const index = await this.find(accepts, this.#read, withinMs);
    this.#read = index + 1;
    return this.lines[index] as string;
  }

  /**
   * Waits for a line that `accepts` takes, starting at index `from`.
   *
   * @returns the index of the line
   * @throws Error with the output if the process ends first, or after `withinMs`
   */
  async find(accepts: (line: string) => boolean, from: number, withinMs = IN_TIME_MS): Promise<number> {
    const timeout = AbortSignal.timeout(withinMs);
    timeout.addEventListener("abort", () => this.#wake());
    for (let index = from; ; index++) {
      while (index >= this.lines.length) {
        const before = () => `before the expected line. Its output:\n${this.lines.join("\n")}`;
        if (this.#over) throw new Error(`The process ended ${before()}`);
        if (timeout.aborted) throw new WaitTimeoutError(`${withinMs} ms passed ${before()}`);
        await new Promise<void>((resolve) => this.#waiting.add(resolve));
      }
      if (accepts(this.lines[index] as string)) return index;
    }
  }

  /** Sends a signal, and waits until the process has ended. */
  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    this.signal(signal);
    await this.exited;
  }

  /** Has no effect after the process has ended. */
  signal(signal: NodeJS.Signals): void {
    if (!this.#over) this.#child.kill(signal);
  }

  #wake(): void {
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }
}
