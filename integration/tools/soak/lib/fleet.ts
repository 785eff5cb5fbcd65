import { addressOf, contactsOf, type Site } from "../../../harness/network/site.ts";
import type { Child } from "../../../harness/processes/child.ts";
import { NodeProcess } from "../../../harness/processes/node-process.ts";
import { until } from "../../../harness/until.ts";
import { Ledger } from "./ledger.ts";
import type { ServiceLine, ServiceSetup } from "./protocol.ts";

const PROGRAM = `${import.meta.dirname}/../programs/service.ts`;

/** The processes of the service, at most one on each machine. */
export class Fleet {
  readonly ledger = new Ledger();
  /** By the number of the machine. */
  readonly running = new Map<number, Child>();
  killed = 0;
  readonly #site: Site;
  /** When the process on each machine last received an answer. */
  readonly #answeredAt = new Map<number, number>();
  readonly #formationOf: number;

  constructor(site: Site, formationOf: number) {
    this.#site = site;
    this.#formationOf = formationOf;
  }

  async start(...machines: readonly number[]): Promise<void> {
    const started = machines.map((machine) => {
      const contacts = contactsOf(this.#site.machines.length);
      const setup: ServiceSetup = { host: addressOf(machine), contacts, formationOf: this.#formationOf };
      const onEvent = (line: ServiceLine) => {
        this.ledger.note(line);
        if (line.kind === "calls" && line.given.length > 0) this.#answeredAt.set(machine, line.at);
      };
      const service = new NodeProcess(PROGRAM, { prefix: this.#site.machine(machine).prefix, setup, onEvent });
      this.running.set(machine, service);
      void service.exited.then(() => {
        if (this.running.get(machine) === service) this.running.delete(machine);
      });
      return service.firstEvent("up");
    });
    await Promise.all(started);
  }

  /** Shuts several processes down gracefully at the same time. */
  async stop(...machines: readonly number[]): Promise<void> {
    await Promise.all(machines.map((machine) => this.#end(machine, "SIGTERM")));
  }

  async kill(machine: number): Promise<void> {
    this.killed++;
    await this.#end(machine, "SIGKILL");
  }

  signal(machine: number, signal: NodeJS.Signals): void {
    this.running.get(machine)?.signal(signal);
  }

  /** Resolves when each running process has received an answer since that time. */
  async answered(since: number): Promise<void> {
    const isAnswered = () => [...this.running.keys()].every((machine) => (this.#answeredAt.get(machine) ?? 0) > since);
    await until(isAnswered, "every node receives answers");
  }

  async #end(machine: number, signal: NodeJS.Signals): Promise<void> {
    const service = this.running.get(machine);
    if (service === undefined) return;
    service.signal(signal);
    await service.waitFor(`machine ${machine} ends after ${signal}`, () => service.exit);
    // The log of the node reports the faults. Other error output means that the process had problems.
    const complaints = service.stderr.replaceAll(/^\S+Z rollcall (warn|error): .*\n/gm, "");
    if (complaints !== "") throw new Error(`machine ${machine} wrote: ${complaints}`);
  }
}
