import { IN_TIME_MS, WaitTimeoutError } from "../../../harness/timeouts.ts";
import { addressOf, type Site } from "../../../system/failure/support/site.ts";
import { Ledger } from "./ledger.ts";
import { ServiceProcess } from "./service-process.ts";

const PORT = 7337;

/** The processes of the service, at most one on each machine. */
export class Fleet {
  readonly ledger = new Ledger();
  /** By the number of the machine. */
  readonly running = new Map<number, ServiceProcess>();
  killed = 0;
  readonly #site: Site;
  readonly #contacts: readonly string[];
  /** When the process on each machine last received an answer. */
  readonly #answeredAt = new Map<number, number>();
  readonly #formationOf: number;
  #wake = () => {};

  constructor(site: Site, machines: number, formationOf: number) {
    this.#site = site;
    this.#formationOf = formationOf;
    this.#contacts = Array.from({ length: machines }, (_, index) => `${addressOf(index + 1)}:${PORT}`);
  }

  async start(...machines: readonly number[]): Promise<void> {
    const started = machines.map((machine) => {
      const setup = { host: addressOf(machine), contacts: this.#contacts, formationOf: this.#formationOf };
      const service = new ServiceProcess(setup, this.#site.prefixOf(machine), (line) => {
        this.ledger.note(line);
        if (line.kind === "calls" && line.given.length > 0) this.#answeredAt.set(machine, line.at);
        this.#wake();
      });
      this.running.set(machine, service);
      void service.exited.then(() => {
        if (this.running.get(machine) === service) this.running.delete(machine);
        this.#wake();
      });
      return inTime(service.up, `machine ${machine} is up`);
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
    const answered = (async () => {
      while (!isAnswered()) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    })();
    await inTime(answered, "every node receives answers");
  }

  async #end(machine: number, signal: NodeJS.Signals): Promise<void> {
    const service = this.running.get(machine);
    if (service === undefined) return;
    service.signal(signal);
    await inTime(service.exited, `machine ${machine} ends after ${signal}`);
    if (service.complaints !== "") throw new Error(`machine ${machine} wrote: ${service.complaints}`);
  }
}

async function inTime<T>(work: Promise<T>, what: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new WaitTimeoutError(`Timed out after ${IN_TIME_MS} ms: ${what}.`)), IN_TIME_MS);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
