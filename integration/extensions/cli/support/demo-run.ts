import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import { Child } from "../../../harness/processes/child.ts";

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
export class DemoRun extends Child implements AsyncDisposable {
  /** A separate folder for temporary files. */
  readonly folder: string;

  constructor(args: readonly string[], options: DemoRunOptions = {}) {
    const { env = {}, through = [], command = [process.execPath, PROGRAM, "demo"] } = options;
    if (!existsSync(PROGRAM)) throw new Error(`${PROGRAM} is missing. Run npm run build first.`);
    const folder = mkdtempSync(join(tmpdir(), "rollcall-cli-test-"));
    super([...through, ...command, ...LONG_TIMEOUT, ...args], {
      cwd: REPOSITORY,
      isGroup: true,
      env: { FORCE_COLOR: undefined, TMPDIR: folder, ...env },
    });
    this.folder = folder;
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
  until(wanted: (event: DemoEvent) => boolean): Promise<DemoEvent> {
    return this.waitFor("it prints the expected event", () => this.events.find(wanted), LIMIT_MS);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signalGroup("SIGKILL");
    await this.exited;
    rmSync(this.folder, { recursive: true, force: true });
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
