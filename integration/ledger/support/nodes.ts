import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { addressOf, type Site } from "../../failure/support/site.ts";
import type { AccountLine, AccountSetup } from "../programs/account-node.ts";
import type { Confirmed } from "./audit.ts";

const PROGRAM = fileURLToPath(new URL("../programs/account-node.ts", import.meta.url));
const RESTART_MS = 500;

/** What the present process of a machine has reported. */
interface Running {
  readonly child: ChildProcess;
  members: number;
  /** The number of confirmed writes since its last failed one. */
  streak: number;
}

/** Keeps a node running on each machine of a site, and records the results of their calls. */
export class Nodes implements AsyncDisposable {
  readonly confirmed: Confirmed[] = [];
  /** The number of failed calls for each code. */
  readonly failures: Record<string, number> = {};
  /** The number of writes that the store has refused for their version. */
  fenced = 0;
  started = 0;
  readonly #site: Site;
  readonly #setup: Pick<AccountSetup, "ignoresVersions" | "url">;
  readonly #onLog: (line: string) => void;
  readonly #running = new Map<number, Running>();
  #isOver = false;

  constructor(site: Site, setup: Pick<AccountSetup, "ignoresVersions" | "url">, onLog: (line: string) => void) {
    this.#site = site;
    this.#setup = setup;
    this.#onLog = onLog;
  }

  start(machine: number): void {
    if (this.#isOver) return;
    const setup: AccountSetup = { ...this.#setup, host: addressOf(machine), writer: ++this.started };
    const [file = "", ...args] = [...this.#site.prefixOf(machine), process.execPath, PROGRAM, JSON.stringify(setup)];
    const child = spawn(file, args);
    const running: Running = { child, members: 0, streak: 0 };
    this.#running.set(machine, running);
    createInterface(child.stderr).on("line", (line) => this.#onLog(`${setup.host} ${line}`));
    createInterface(child.stdout).on("line", (json) => this.#record(running, JSON.parse(json)));
    child.on("close", () => {
      this.#running.delete(machine);
      if (!this.#isOver) setTimeout(() => this.start(machine), RESTART_MS);
    });
  }

  /** Sends a signal to the process of a machine, if it has one at the moment. */
  signal(machine: number, signal: NodeJS.Signals): void {
    this.#running.get(machine)?.child.kill(signal);
  }

  /** Makes {@link areWriting} wait for new reports. */
  forgetHealth(): void {
    for (const running of this.#running.values()) Object.assign(running, { members: 0, streak: 0 });
  }

  /** Whether so many nodes are one cluster, and each had so many writes confirmed in a row. */
  areWriting(count: number, streak: number): boolean {
    const healthy = [...this.#running.values()].filter((each) => each.members === count && each.streak >= streak);
    return healthy.length === count;
  }

  /** Kills all processes, and waits for their last lines. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    const children = [...this.#running.values()].map(({ child }) => child);
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map((child) => once(child, "close")));
  }

  #record(running: Running, line: AccountLine): void {
    if (line.kind === "members") running.members = line.count;
    else if (line.kind === "fenced") this.fenced += line.count;
    else if (line.kind === "confirmed") {
      this.confirmed.push(line);
      running.streak++;
    } else {
      this.failures[line.code] = (this.failures[line.code] ?? 0) + 1;
      running.streak = 0;
    }
  }
}
