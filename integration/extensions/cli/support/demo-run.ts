import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import { WaitTimeoutError } from "../../../harness/timeouts.ts";

/** An event of the demonstration, as printed with `--json`. */
export interface DemoEvent {
  readonly at: number;
  readonly event: string;
  readonly node?: string;
  readonly [field: string]: unknown;
}

const PROGRAM = join(REPOSITORY, "packages/cli/dist/bin.js");

/** How long to wait for an expected event, in milliseconds. */
const LIMIT_MS = 90_000;
/** The default time-out of each step, long enough for a busy machine. */
const LONG_TIMEOUT = ["--step-timeout", "60"];
const POLL_MS = 20;

export interface DemoRunOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** A program that runs this one, such as `unshare`. */
  readonly through?: readonly string[];
  /** The command to start. Default: the built program. */
  readonly command?: readonly string[];
}

/**
 * The demonstration as started in a terminal: the built program in its own process group. Disposal kills all
 * remaining processes.
 */
export class DemoRun implements AsyncDisposable {
  /** A separate folder for temporary files. */
  readonly folder = mkdtempSync(join(tmpdir(), "rollcall-cli-test-"));
  stdout = "";
  stderr = "";
  /** `[code, signal]`, after the process has ended and its output is complete. */
  readonly ended: Promise<readonly [number | null, NodeJS.Signals | null]>;
  readonly #process: ChildProcess;
  #isOver = false;

  constructor(args: readonly string[], options: DemoRunOptions = {}) {
    const { env = {}, through = [], command = [process.execPath, PROGRAM, "demo"] } = options;
    if (!existsSync(PROGRAM)) throw new Error(`${PROGRAM} is missing. Run npm run build first.`);
    const [program, ...rest] = [...through, ...command, ...LONG_TIMEOUT, ...args] as [string, ...string[]];
    const { FORCE_COLOR: _, ...inherited } = process.env;
    this.#process = spawn(program, rest, {
      cwd: REPOSITORY,
      // A process group of its own, as a shell creates for a job. Ctrl-C sends a signal to the whole group.
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...inherited, TMPDIR: this.folder, ...env },
    });
    this.#process.stdout?.setEncoding("utf8").on("data", (text: string) => {
      this.stdout += text;
    });
    this.#process.stderr?.setEncoding("utf8").on("data", (text: string) => {
      this.stderr += text;
    });
    this.ended = new Promise((resolve, reject) => {
      this.#process.on("error", reject);
      this.#process.on("close", (code, signal) => {
        this.#isOver = true;
        resolve([code, signal]);
      });
    });
  }

  get pid(): number {
    return this.#process.pid as number;
  }

  /** The events printed so far with `--json`. */
  get events(): DemoEvent[] {
    const lines = this.stdout.split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line) as DemoEvent);
  }

  /** The processes of the nodes, according to the events. */
  get nodePids(): number[] {
    return this.events.flatMap(({ event, pid }) => (event === "listening" ? [pid as number] : []));
  }

  /** The node processes that are still running. */
  get survivors(): number[] {
    return this.nodePids.filter(isRunning);
  }

  /** Waits for an event. */
  async until(wanted: (event: DemoEvent) => boolean): Promise<DemoEvent> {
    await eventually(() => this.#isOver || this.events.some(wanted), "the expected event is printed");
    const found = this.events.find(wanted);
    if (found === undefined)
      throw new Error(`The demonstration ended without the expected event.\n${this.stdout}${this.stderr}`);
    return found;
  }

  /** Sends a signal only to the program. */
  kill(signal: NodeJS.Signals): void {
    this.#process.kill(signal);
  }

  /** Sends SIGINT to the whole process group, as a terminal does. */
  pressCtrlC(): void {
    process.kill(-this.pid, "SIGINT");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      process.kill(-this.pid, "SIGKILL");
    } catch {
      // The group is empty.
    }
    await this.ended;
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Waits until a condition holds. @throws WaitTimeoutError with `what` after the time-out */
export async function eventually(condition: () => boolean, what: string): Promise<void> {
  const giveUpAt = performance.now() + LIMIT_MS;
  while (!condition()) {
    if (performance.now() > giveUpAt) throw new WaitTimeoutError(`Timed out after ${LIMIT_MS} ms: ${what}.`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** Whether no process of a group is left, including those without an event. */
export function groupIsEmpty(group: number): boolean {
  return !isRunning(-group);
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
