import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { addressOf, type Site } from "../../failure/support/site.ts";
import type { Call, JobRun, NodeLine, NodeSetup } from "./protocol.ts";

const PROGRAM = fileURLToPath(new URL("../programs/node.ts", import.meta.url));
const USE_PACKAGES = new URL("../programs/use-packages.ts", import.meta.url).href;
const RESTART_MS = 500;

export const MACHINES: readonly number[] = [1, 2, 3];

export type SharedSetup = Omit<NodeSetup, "caller" | "host" | "round">;

interface Running {
  readonly child: ChildProcessWithoutNullStreams;
  /** The last report of the members that are up. */
  view?: { readonly up: readonly string[]; readonly at: number };
}

/** Keeps a node running on each machine of a site, and records the calls of all nodes. */
export class Nodes implements AsyncDisposable {
  /** In the order in which the invocations have arrived. A call gets its outcome later. */
  readonly calls: Call[] = [];
  readonly runs: JobRun[] = [];
  /** The number of processes so far. */
  started = 0;
  readonly #site: Site;
  readonly #setup: SharedSetup;
  readonly #onLog: (line: string) => void;
  readonly #running = new Map<number, Running>();
  readonly #inFlight = new Map<string, Call>();
  /** The machines that start no process. */
  readonly #off = new Set<number>(MACHINES);
  #round = 1;

  constructor(site: Site, setup: SharedSetup, onLog: (line: string) => void) {
    this.#site = site;
    this.#setup = setup;
    this.#onLog = onLog;
  }

  /** Starts a process, and another one whenever it ends. */
  switchOn(machine: number): void {
    this.#off.delete(machine);
    this.#start(machine);
  }

  /** Kills the process of a machine, and waits for its last lines. */
  async switchOff(machine: number): Promise<void> {
    this.#off.add(machine);
    const child = this.#running.get(machine)?.child;
    child?.kill("SIGKILL");
    if (child !== undefined) await once(child, "close");
  }

  /** Sends a signal to the process of a machine, if it has one at the moment. */
  signal(machine: number, signal: NodeJS.Signals): void {
    this.#running.get(machine)?.child.kill(signal);
  }

  /** Makes all nodes call the keys of this round. */
  beginRound(round: number): void {
    this.#round = round;
    for (const { child } of this.#running.values()) child.stdin.write(`${round}\n`);
  }

  /** Whether each machine has reported after this time that the same nodes, one for each machine, are up. */
  areOneCluster(since: number): boolean {
    const views = this.#views(since);
    return (
      views.length === MACHINES.length && views.every((up) => up.length === views.length && `${up}` === `${views[0]}`)
    );
  }

  /** Whether two machines have reported clusters without a common member after this time. */
  areSplit(since: number): boolean {
    const views = this.#views(since).filter((up) => up.length > 0);
    return views.some((one) => views.some((other) => !one.some((id) => other.includes(id))));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(MACHINES.map((machine) => this.switchOff(machine)));
  }

  #views(since: number): (readonly string[])[] {
    return [...this.#running.values()].flatMap(({ view }) => (view !== undefined && view.at > since ? [view.up] : []));
  }

  #start(machine: number): void {
    if (this.#off.has(machine) || this.#running.has(machine)) return;
    const setup: NodeSetup = { ...this.#setup, host: addressOf(machine), caller: ++this.started, round: this.#round };
    const command = [process.execPath, "--import", USE_PACKAGES, PROGRAM, JSON.stringify(setup)];
    const [file = "", ...args] = [...this.#site.prefixOf(machine), ...command];
    const child = spawn(file, args);
    const running: Running = { child };
    this.#running.set(machine, running);
    this.#onLog(`${setup.host} starts as caller ${setup.caller}`);
    // The process can end just before a round begins. Its successor has the round in its setup.
    child.stdin.on("error", () => {});
    createInterface(child.stderr).on("line", (line) => this.#onLog(`${setup.host} ${line}`));
    createInterface(child.stdout).on("line", (json) => this.#record(running, JSON.parse(json)));
    child.on("close", (code, signal) => {
      this.#onLog(`${setup.host} has ended with ${signal ?? code}`);
      this.#running.delete(machine);
      setTimeout(() => this.#start(machine), RESTART_MS);
    });
  }

  #record(running: Running, line: NodeLine): void {
    if (line.kind === "members") running.view = line;
    else if (line.kind === "run") this.runs.push(line.run);
    else if (line.kind === "invocation") {
      this.calls.push(line.invocation);
      this.#inFlight.set(line.invocation.id, line.invocation);
    } else {
      Object.assign(this.#inFlight.get(line.id) as Call, line.outcome);
      this.#inFlight.delete(line.id);
    }
  }
}
