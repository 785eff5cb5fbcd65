import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, type TimedActorContext } from "@rollcall/cluster/actors";
import type { WorkersExplanation } from "@rollcall/cluster/internal";
import { sleep } from "@rollcall/core";
import { type WorkerSpec, type WorkerType, workers } from "@rollcall/entities";
import type { SimulatedClusterOptions } from "@rollcall/testkit";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import { codeOf } from "./misbehaving-world.js";

export interface Run {
  readonly key: string;
  readonly system: ClusterSystem;
  readonly at: number;
}

export const aborted = (signal: AbortSignal) =>
  new Promise<void>((resolve) => (signal.aborted ? resolve() : signal.addEventListener("abort", () => resolve())));

/** Tells its world while it runs. */
export class Pump extends DistributedActor.with("instances") {
  readonly #key: string;
  readonly #world: WorkerWorld;
  readonly #system: ClusterSystem;
  #instances = 0;

  constructor(key: string, world: WorkerWorld, system: ClusterSystem) {
    super();
    this.#key = key;
    this.#world = world;
    this.#system = system;
  }

  onActivate(instances: number | undefined): unknown {
    this.#instances = (instances ?? 0) + 1;
    return this.#world.onActivate?.(this.#key);
  }

  protected override onWritesUndone(): void {}

  onPassivate(): number {
    return this.#instances;
  }

  instances(): number {
    return this.#instances;
  }

  async run(signal: AbortSignal): Promise<unknown> {
    const world = this.#world;
    const end = world.began({ key: this.#key, system: this.#system, at: world.clock.now() });
    try {
      const result = await world.work(signal, this.#key, this.context);
      if (signal.aborted && world.windDownMs > 0) await sleep(this.context.clock, world.windDownMs);
      return result;
    } finally {
      end();
    }
  }
}

export type PumpSpec = Omit<WorkerSpec<typeof Pump>, "actor">;

export interface WorkerNode {
  readonly system: ClusterSystem;
  readonly pumps: WorkerType<Pump>;
}

/** Nodes with a backend that host one type of workers. Notes each run, and each that began while another one lasted. */
export class WorkerWorld extends Simulation {
  readonly runs: Run[] = [];
  readonly overlaps: string[] = [];
  readonly logged: Record<string, unknown>[] = [];
  work: (signal: AbortSignal, key: string, context: TimedActorContext) => unknown = aborted;
  onActivate: ((key: string) => unknown) | undefined;
  /** The time from the signal to the end of a run. */
  windDownMs = 0;
  readonly #open = new Map<string, Set<Run>>();
  readonly #spec: PumpSpec;

  constructor(spec: PumpSpec, options: SimulatedClusterOptions = {}) {
    const log = (details: object, message: string) => void this.logged.push({ ...details, message });
    const configure = (settings: ClusterSettings) => {
      settings.logger = { debug() {}, info() {}, warn: log, error: log };
    };
    super({ backend: true, ...options, configure });
    this.#spec = spec;
  }

  began(run: Run): () => void {
    const open = this.#open.get(run.key) ?? new Set();
    for (const other of open) {
      if (this.isRunning(other.system)) this.overlaps.push(`${run.key} at ${run.at} ms`);
    }
    this.runs.push(run);
    this.#open.set(run.key, open.add(run));
    return () => open.delete(run);
  }

  /** The runs that last, on nodes whose process does. */
  get active(): Run[] {
    return [...this.#open.values()].flatMap((open) => [...open].filter(({ system }) => this.isRunning(system)));
  }

  get activeKeys(): string[] {
    return this.active.map(({ key }) => key).sort();
  }

  /** The number of workers on each node that has any, highest first. */
  get spread(): number[] {
    const byNode = Map.groupBy(this.active, ({ system }) => system);
    return Array.from(byNode.values(), ({ length }) => length).sort((one, other) => other - one);
  }

  /** Starts nodes, and gives them time to take over. */
  async add(count: number, spec: PumpSpec = {}, version?: string): Promise<WorkerNode[]> {
    const systems: ClusterSystem[] = [];
    const configure = ({ node }: ClusterSettings) => Object.assign(node, version && { version });
    while (systems.length < count) systems.push(await this.start({ configure }));
    await this.united(this.running, 60_000);
    const nodes = systems.map((system) => ({ system, pumps: this.host(system, spec) }));
    await this.clock.advance(2_000);
    return nodes;
  }

  host(system: ClusterSystem, spec: PumpSpec = {}): WorkerType<Pump> {
    return workers(system).host("pump", { actor: Pump, handsOverCache: true, ...this.#spec, ...spec }, this, system);
  }

  async leave({ system }: WorkerNode): Promise<void> {
    await this.clock.settle(system.shutdown(), 120_000);
    await this.clock.advance(2_000);
  }

  /** The result of a call, or the code of its error. */
  outcome<T>(call: Promise<T>): Promise<T | string> {
    return this.clock.settle(call.catch(codeOf), 600_000);
  }

  addKeys({ pumps }: WorkerNode, keys: readonly string[]): Promise<boolean[]> {
    return this.clock.settle(Promise.all(keys.map((key) => pumps.add(key))), 60_000);
  }

  keysOf(pumps: WorkerType<Pump>): Promise<string[]> {
    const list = async () => {
      const keys: string[] = [];
      for await (const key of pumps.keys()) keys.push(key);
      return keys.sort();
    };
    return this.clock.settle(list(), 60_000);
  }

  /** The times between the runs of a key. */
  gapsOf(key: string): number[] {
    const times = this.runs.filter((run) => run.key === key).map(({ at }) => at);
    return times.slice(1).map((at, index) => at - (times[index] as number));
  }
}

export function explained({ system }: WorkerNode): WorkersExplanation {
  const { entities } = system.cluster.explain().actors?.extensions ?? {};
  return (entities as { pump: { host: { workers: WorkersExplanation } } }).pump.host.workers;
}

export const numbered = (count: number, prefix = "") => Array.from({ length: count }, (_, at) => prefix + at).sort();

export type Three = [WorkerNode, WorkerNode, WorkerNode];
