import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { isAbsolute } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";

export interface ProgramOptions {
  readonly args?: readonly string[];
  /** The maximum number of open files, including connections. */
  readonly maxOpenFiles?: number;
  /** A command that runs the program, such as `ip netns exec NAME`. */
  readonly through?: readonly string[];
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** One of the programs in `programs`, in a separate process and with the built packages. */
export class Program {
  /** Its whole output. */
  stdout = "";
  stderr = "";
  readonly exited: Promise<Exit>;
  readonly #child: ChildProcess;
  readonly #lines: string[] = [];
  #over = false;
  #wake: () => void = () => {};

  private constructor(child: ChildProcess) {
    this.#child = child;
    const { stdout, stderr } = child;
    if (stdout === null || stderr === null) throw new Error("The program needs pipes for its output.");
    stdout.on("data", (chunk: Buffer) => {
      this.stdout += chunk.toString();
    });
    stderr.on("data", (chunk: Buffer) => {
      this.stderr += chunk.toString();
    });
    createInterface(stdout).on("line", (line) => {
      this.#lines.push(line);
      this.#wake();
    });
    this.exited = once(child, "close").then(([code, signal]) => {
      this.#over = true;
      this.#wake();
      return { code, signal };
    });
  }

  /**
   * Starts a program, and kills it after the test if it is still running.
   *
   * @param name of one of the programs in this folder, or the path of another
   */
  static start(name: string, { args = [], maxOpenFiles, through = [] }: ProgramOptions = {}): Program {
    const path = isAbsolute(name) ? name : fileURLToPath(new URL(`../programs/${name}.ts`, import.meta.url));
    const command = [...through, process.execPath, path, ...args];
    const limited = ["sh", "-c", `ulimit -n ${maxOpenFiles} && exec "$@"`, "sh", ...command];
    const [file = "", ...rest] = maxOpenFiles === undefined ? command : limited;
    const child = spawn(file, rest, { stdio: ["ignore", "pipe", "pipe"] });
    const program = new Program(child);
    onTestFinished(async () => {
      child.kill("SIGKILL");
      await program.exited;
    });
    return program;
  }

  /** The next line of its output. Rejects if the program ends first. */
  async line(): Promise<string> {
    for (;;) {
      const line = this.#lines.shift();
      if (line !== undefined) return line;
      if (this.#over) throw new Error(`The program ended before it printed a line. Its error output: ${this.stderr}`);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }
}
