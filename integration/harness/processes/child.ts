import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import type { Cleanup } from "../cleanup.ts";
import { which } from "../servers/run.ts";
import { IN_TIME_MS, WaitTimeoutError } from "../timeouts.ts";
import { pauseProcess } from "./pause.ts";

/** How many of the last lines an error shows. */
const SHOWN_LINES = 100;
const SETPRIV = which("setpriv");
/** On Linux, ends the child with this process, which cannot clean up if it is killed. */
const TIED = SETPRIV === undefined ? [] : [SETPRIV, "--pdeathsig", "SIGKILL", "--"];
export const CHILDREN_ARE_TIED = TIED.length > 0;

export interface ChildOptions {
  /** Kills the process at the end. Without it, the caller has to. */
  readonly onEnd?: Cleanup;
  /** A command that runs the program, such as `ip netns exec NAME`. */
  readonly prefix?: readonly string[];
  /** Changes to `baseEnv`. Undefined removes a variable. */
  readonly env?: NodeJS.ProcessEnv;
  /** Default: the environment of this process. */
  readonly baseEnv?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /** Starts a process group, as a shell does for a job. */
  readonly isGroup?: boolean;
  /** Opens an IPC channel, for a Node.js program that calls `serve`. */
  readonly serves?: boolean;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export type Output = "stdout" | "stderr";

/** A process of any program, with its output. */
export class Child {
  stdout = "";
  stderr = "";
  /** The lines of both outputs. */
  readonly lines: string[] = [];
  /** Resolves when the process has ended and its output is complete. */
  readonly exited: Promise<Exit>;
  /** Undefined until {@link exited} resolves. */
  exit: Exit | undefined;
  protected readonly subprocess: ChildProcess;
  readonly #unreadStdout: string[] = [];
  readonly #waiting = new Set<() => void>();
  #read = 0;

  constructor(command: readonly string[], options: ChildOptions = {}) {
    const { baseEnv = process.env, cwd, env, isGroup = false, onEnd, prefix = [], serves } = options;
    const [file = "", ...args] = [...TIED, ...prefix, ...command];
    this.subprocess = spawn(file, args, {
      cwd,
      env: { ...baseEnv, ...env },
      detached: isGroup,
      stdio: serves ? ["ignore", "pipe", "pipe", "ipc"] : ["ignore", "pipe", "pipe"],
      serialization: "advanced",
    });
    this.#collect("stdout");
    this.#collect("stderr");
    const failed = ({ message }: Error) => {
      this.lines.push(message);
      return [null, null];
    };
    this.exited = once(this.subprocess, "close")
      .catch(failed)
      .then(([code, signal]) => {
        this.exit = { code, signal };
        this.wake();
        return this.exit;
      });
    onEnd?.(async () => {
      if (isGroup && this.exit === undefined) this.signalGroup("SIGKILL");
      await this.kill();
    });
  }

  get pid(): number {
    return this.subprocess.pid as number;
  }

  /** The next unread line of the standard output. */
  nextLine(withinMs?: number): Promise<string> {
    return this.waitFor("it prints a line", () => this.#unreadStdout.shift(), withinMs);
  }

  /** The next line of either output that `accepts` takes, after the one that the last call returned. */
  async line(accepts: (line: string) => boolean, withinMs?: number): Promise<string> {
    const index = await this.find(accepts, this.#read, withinMs);
    this.#read = index + 1;
    return this.lines[index] as string;
  }

  /** Waits for a line that `accepts` takes, starting at index `from`. @returns its index in {@link lines} */
  find(accepts: (line: string) => boolean, from: number, withinMs?: number): Promise<number> {
    let index = from;
    const look = () => {
      while (index < this.lines.length && !accepts(this.lines[index] as string)) index++;
      return index < this.lines.length ? index : undefined;
    };
    return this.waitFor("it prints the expected line", look, withinMs);
  }

  /**
   * Calls `look` after each output, until it returns neither undefined nor false.
   *
   * @throws WaitTimeoutError with the output after `withinMs`, or Error if the process ends first
   */
  async waitFor<T>(what: string, look: () => T | undefined | false, withinMs = IN_TIME_MS): Promise<T> {
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      this.wake();
    }, withinMs);
    try {
      for (;;) {
        const found = look();
        if (found !== undefined && found !== false) return found;
        if (this.exit)
          throw new Error(`The process ended with ${this.exit.signal ?? this.exit.code} before ${what}. ${this}`);
        if (isLate) throw new WaitTimeoutError(`${withinMs} ms passed before ${what}. ${this}`);
        await new Promise<void>((resolve) => this.#waiting.add(resolve));
      }
    } finally {
      clearTimeout(timer);
    }
  }

  /** Has no effect after the process has ended. With SIGSTOP, it returns when the process has stopped. */
  signal(signal: NodeJS.Signals): void {
    const isRunning = this.subprocess.exitCode === null && this.subprocess.signalCode === null;
    if (signal === "SIGSTOP" && isRunning) pauseProcess(this.pid);
    else this.subprocess.kill(signal);
  }

  /** Sends a signal to all processes of its group, as Ctrl-C does. Needs `isGroup`. */
  signalGroup(signal: NodeJS.Signals): void {
    try {
      process.kill(-this.pid, signal);
    } catch {
      // The group is empty.
    }
  }

  /** Sends a signal, and waits until the process has ended. @param graceMs kills it after this time */
  async kill(signal: NodeJS.Signals = "SIGKILL", graceMs?: number): Promise<Exit> {
    this.signal(signal);
    const timer = graceMs === undefined ? undefined : setTimeout(() => this.signal("SIGKILL"), graceMs);
    return await this.exited.finally(() => clearTimeout(timer));
  }

  /** For error messages. */
  toString(): string {
    return `Its output:\n${this.lines.slice(-SHOWN_LINES).join("\n")}`;
  }

  protected onLine(line: string, output: Output): void {
    this.lines.push(line);
    if (output === "stdout") this.#unreadStdout.push(line);
    this.wake();
  }

  /** Makes each {@link waitFor} look again. */
  protected wake(): void {
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }

  #collect(output: Output): void {
    const input = (this.subprocess[output] as Readable).setEncoding("utf8");
    input.on("data", (chunk: string) => {
      this[output] += chunk;
      this.wake();
    });
    createInterface({ input }).on("line", (line) => this.onLine(line, output));
  }
}
