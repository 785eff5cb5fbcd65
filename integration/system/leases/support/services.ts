import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { addressOf, type Side, type Site } from "../../failure/support/site.ts";
import { Instances } from "./instances.ts";
import { now, type ServiceLine, type ServiceSetup } from "./service.ts";

const PROGRAM = fileURLToPath(new URL("../programs/service.ts", import.meta.url));
/** `RestartSec` of the guide, in milliseconds. */
const RESTART_MS = 1_000;

/** One process of a machine. */
export interface Service {
  readonly machine: number;
  readonly child: ChildProcess;
  members?: Extract<ServiceLine, { kind: "members" }>;
  /** The keys of the leases that it holds. */
  leases: readonly string[];
  downAt?: number;
  endedAt?: number;
}

/** Keeps a process running on each machine, as a supervisor does, and collects what the processes report. */
export class Services implements AsyncDisposable {
  readonly instances = new Instances();
  /** Every process that was ever started, in order. */
  readonly all: Service[] = [];
  /** The log lines of all nodes. */
  readonly log: string[] = [];
  readonly #site: Site;
  #isOver = false;

  constructor(site: Site) {
    this.#site = site;
  }

  start(machine: number, setup: Omit<ServiceSetup, "host">): void {
    if (this.#isOver) return;
    const host = addressOf(machine);
    const command = [...this.#site.prefixOf(machine), process.execPath, PROGRAM, JSON.stringify({ host, ...setup })];
    const child = spawn(command[0] as string, command.slice(1));
    const service: Service = { machine, child, leases: [] };
    this.all.push(service);
    createInterface(child.stderr).on("line", (line) => this.log.push(`${host} ${line}`));
    createInterface(child.stdout).on("line", (json) => {
      const line = JSON.parse(json) as ServiceLine;
      if (line.kind === "members") service.members = line;
      else if (line.kind === "down") service.downAt = line.at;
      else if (line.kind === "leases") service.leases = line.keys;
      else this.instances[line.kind](line.name, host, line.at);
    });
    child.on("close", () => {
      service.endedAt ??= now();
      this.instances.ended(host, service.endedAt);
      setTimeout(() => this.start(machine, setup), RESTART_MS).unref();
    });
  }

  /** The latest process of a machine. */
  on(machine: number): Service {
    return this.all.findLast((service) => service.machine === machine) as Service;
  }

  /** The process that has an active instance of this name. */
  hostOf(name: string): Service | undefined {
    const node = this.instances.active.findLast((instance) => instance.name === name)?.node;
    return this.all.findLast(({ machine }) => addressOf(machine) === node);
  }

  kill(service: Service): void {
    service.child.kill("SIGKILL");
    // The other nodes can notice the end before this process does.
    service.endedAt = now();
    this.instances.ended(addressOf(service.machine), service.endedAt);
  }

  /** Whether each of these machines has a process that sees exactly those of all of them, up and reachable. */
  areUnited(machines: Side): boolean {
    const services = machines.map((machine) => this.on(machine));
    const ids = services.map(({ members }) => members?.self ?? "");
    return services.every(({ endedAt, members }) => {
      return endedAt === undefined && members?.all === ids.length && ids.every((id) => members.up.includes(id));
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    const running = this.all.filter(({ child }) => child.exitCode === null && child.signalCode === null);
    for (const { child } of running) child.kill("SIGKILL");
    await Promise.all(running.map(({ child }) => once(child, "close")));
  }
}
