import { fileURLToPath } from "node:url";
import { addressOf, type Site } from "../../../harness/network/site.ts";
import { NodeProcess } from "../../../harness/processes/node-process.ts";
import { Supervisor } from "../../../harness/processes/supervisor.ts";
import type { Call, JobRun, NodeHandlers, NodeLine, NodeSetup } from "./protocol.ts";

const PROGRAM = fileURLToPath(new URL("../programs/node.ts", import.meta.url));
const RESTART_MS = 500;

export const MACHINES: readonly number[] = [1, 2, 3];

export interface SharedSetup extends Omit<NodeSetup, "caller" | "hasWallets" | "host" | "round"> {
  /** For a mixed cluster: the folders with the packages of single machines. */
  readonly packagesByMachine?: Readonly<Record<number, string>>;
}

type Node = NodeProcess<NodeLine, NodeHandlers>;

/** Keeps a node running on each machine of a site, and records the calls of all nodes. */
export class Nodes implements AsyncDisposable {
  /** In the order in which the invocations have arrived. A call gets its outcome later. */
  readonly calls: Call[] = [];
  readonly runs: JobRun[] = [];
  /** What has decided on partitions, by all reports of all nodes. */
  readonly arbiters = new Set<string | undefined>();
  /** The number of processes so far. */
  started = 0;
  /** Whether the nodes call wallets. */
  hasWallets = true;
  readonly #site: Site;
  readonly #setup: SharedSetup;
  readonly #onLog: (line: string) => void;
  readonly #supervisors = new Map(MACHINES.map((at) => [at, new Supervisor(() => this.#launch(at), RESTART_MS)]));
  /** The last report of the members that are up, from the running process of each machine. */
  readonly #reports = new Map<number, { readonly up: readonly string[]; readonly at: number }>();
  readonly #inFlight = new Map<string, Call>();
  #round = 1;

  constructor(site: Site, setup: SharedSetup, onLog: (line: string) => void) {
    this.#site = site;
    this.#setup = setup;
    this.#onLog = onLog;
  }

  /** Starts a process, and another one whenever it ends. */
  switchOn(machine: number): void {
    this.#supervisors.get(machine)?.start();
  }

  /** Kills the process of a machine, and waits for its last lines. */
  async switchOff(machine: number): Promise<void> {
    await this.#supervisors.get(machine)?.stop();
  }

  /** Sends a signal to the process of a machine, if it has one at the moment. */
  signal(machine: number, signal: NodeJS.Signals): void {
    this.#supervisors.get(machine)?.current?.signal(signal);
  }

  /** Makes all nodes call the keys of this round. */
  beginRound(round: number): void {
    this.#round = round;
    // A process can end just before a round begins. Its successor has the round in its setup.
    for (const { current } of this.#supervisors.values()) current?.ask("beginRound", round).catch(() => {});
  }

  /** Ends the calls to wallets, and waits for those in flight. The calls to other keys go on. */
  async endPayments(): Promise<void> {
    this.hasWallets = false;
    await Promise.allSettled([...this.#supervisors.values()].map(({ current }) => current?.ask("endPayments")));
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
    return [...this.#reports.values()].filter(({ at }) => at > since).map(({ up }) => up);
  }

  #launch(machine: number): Node {
    const { packagesByMachine, ...shared } = this.#setup;
    const packages = packagesByMachine?.[machine];
    const setup: NodeSetup = {
      ...shared,
      host: addressOf(machine),
      caller: ++this.started,
      round: this.#round,
      hasWallets: this.hasWallets,
    };
    const onLog = (line: string) => this.#onLog(`${setup.host} ${line}`);
    const onEvent = (line: NodeLine) => this.#record(machine, line);
    const { prefix } = this.#site.machine(machine);
    const node: Node = new NodeProcess(PROGRAM, { prefix, packages, setup, serves: true, onEvent, onLog });
    onLog(`starts as caller ${setup.caller}`);
    void node.exited.then(({ code, signal }) => {
      onLog(`has ended with ${signal ?? code}`);
      this.#reports.delete(machine);
    });
    return node;
  }

  #record(machine: number, line: NodeLine): void {
    if (line.kind === "members") {
      this.#reports.set(machine, line);
      this.arbiters.add(line.arbiter);
    } else if (line.kind === "run") this.runs.push(line.run);
    else if (line.kind === "invocation") {
      this.calls.push(line.invocation);
      this.#inFlight.set(line.invocation.id, line.invocation);
    } else {
      Object.assign(this.#inFlight.get(line.id) as Call, line.outcome);
      this.#inFlight.delete(line.id);
    }
  }
}
