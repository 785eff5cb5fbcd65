import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { addressOf, type Site } from "../../failure/support/site.ts";
import type { LedgerSetup } from "../programs/ledger-node.ts";
import type { JobRun, LedgerLine, LedgerWrite } from "./ledger-history.ts";

const PROGRAM = fileURLToPath(new URL("../programs/ledger-node.ts", import.meta.url));
const RESTART_MS = 500;

/** Keeps a ledger node running on each machine of a site, and collects what the nodes report. */
export class Supervisor implements AsyncDisposable {
  readonly writes: LedgerWrite[] = [];
  readonly runs: JobRun[] = [];
  /** The machines whose present process has joined the cluster. */
  readonly up = new Set<number>();
  restarts = 0;
  readonly #site: Site;
  readonly #url: string;
  readonly #onLog: (line: string) => void;
  readonly #children = new Map<number, ChildProcess>();
  #isOver = false;

  /** @param onLog receives the log lines of all nodes */
  constructor(site: Site, url: string, onLog: (line: string) => void) {
    this.#site = site;
    this.#url = url;
    this.#onLog = onLog;
  }

  start(machine: number): void {
    if (this.#isOver) return;
    const setup: LedgerSetup = { host: addressOf(machine), url: this.#url };
    const [file = "", ...args] = [...this.#site.prefixOf(machine), process.execPath, PROGRAM, JSON.stringify(setup)];
    const child = spawn(file, args);
    this.#children.set(machine, child);
    createInterface(child.stderr).on("line", (line) => this.#onLog(`${setup.host} ${line}`));
    createInterface(child.stdout).on("line", (json) => {
      const line = JSON.parse(json) as LedgerLine;
      if (line.kind === "write") this.writes.push(line);
      else if (line.kind === "run") this.runs.push(line);
      else this.up.add(machine);
    });
    child.on("close", () => {
      this.#children.delete(machine);
      this.up.delete(machine);
      if (this.#isOver) return;
      this.restarts++;
      setTimeout(() => this.start(machine), RESTART_MS);
    });
  }

  /** Sends a signal to the process of a machine, if it has one at the moment. */
  signal(machine: number, signal: NodeJS.Signals): void {
    this.#children.get(machine)?.kill(signal);
  }

  /** Kills all processes, and waits for their last lines. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    const children = [...this.#children.values()];
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map((child) => once(child, "close")));
  }
}
