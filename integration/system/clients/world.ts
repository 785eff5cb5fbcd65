import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, receptionKey } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster, type SimulatedClusterOptions } from "@rollcall/testkit";
import { topic } from "@rollcall/topics";
import { isOfBusyMachine } from "../../harness/busy-machine.ts";

export class Counter extends DistributedActor.with("add", "large", "numbers") {
  readonly #handled: string[];

  constructor(_key: string, handled: string[]) {
    super();
    this.#handled = handled;
  }

  add(id: string): string {
    this.#handled.push(id);
    return id;
  }

  large(): Uint8Array {
    return new Uint8Array(1_000_000);
  }

  async *numbers(): AsyncGenerator<string> {
    try {
      for (;;) yield "0".repeat(1_000);
    } finally {
      this.#handled.push("end of stream");
    }
  }
}

export const POOL = receptionKey<Counter>("counters");

export const hostOf = (system: ClusterSystem): string => system.cluster.self.host;
export const countersOf = (system: ClusterSystem) => entities(system).proxy("counter", Counter);

/** Servers with entities, a singleton, a pool and a topic, and their clients. */
export class World extends SimulatedCluster {
  /** The warnings and errors of all servers, except those of a busy machine. */
  readonly warnings: string[] = [];
  /** The ids of all calls that were handled. */
  readonly handled: string[] = [];
  #calls = 0;

  constructor(options: SimulatedClusterOptions = { backend: true }) {
    super(options);
  }

  async servers(count: number): Promise<[ClusterSystem, ...ClusterSystem[]]> {
    const note = (_: object, message?: string) => {
      if (!isOfBusyMachine(String(message))) this.warnings.push(String(message));
    };
    const configure = (settings: ClusterSettings) => {
      settings.logger = { debug() {}, info() {}, warn: note, error: note };
    };
    const systems: ClusterSystem[] = [];
    while (systems.length < count) systems.push(this.serve(await this.start({ configure })));
    await this.clock.settle(Promise.all(systems.map(({ cluster }) => cluster.joined())));
    await this.clock.advance(2_000);
    return systems as [ClusterSystem];
  }

  serve(system: ClusterSystem): ClusterSystem {
    entities(system).host("counter", Counter, this.handled);
    system.singleton.host("counter", Counter, "", this.handled);
    system.receptionist.register(POOL, system.spawn(Counter, "", this.handled));
    topic(system, "news");
    return system;
  }

  startClient(): Promise<ClusterSystem> {
    const configure = (settings: ClusterSettings) => {
      settings.client = true;
    };
    return this.start({ configure });
  }

  async client(): Promise<ClusterSystem> {
    const system = await this.startClient();
    await this.clock.settle(system.cluster.joined({ timeoutMs: 5_000 }));
    return system;
  }

  /** Calls some entities, the singleton and the pool. @returns the errors */
  async call(system: ClusterSystem): Promise<string[]> {
    const keyed = [..."abcdefgh"].map((key) => countersOf(system).get(key));
    const actors = [...keyed, system.singleton.proxy("counter", Counter), system.pool(POOL)];
    const results = await Promise.allSettled(actors.map((actor) => actor.add(String(this.#calls++))));
    return results.flatMap((result) => (result.status === "rejected" ? [String(result.reason)] : []));
  }

  failures(system: ClusterSystem): Promise<string[]> {
    return this.clock.settle(this.call(system));
  }

  /** Calls at intervals while `work` runs. @returns the errors */
  async failuresDuring(system: ClusterSystem, everyMs: number, work: () => Promise<unknown>): Promise<string[]> {
    const calls: Promise<string[]>[] = [];
    const next = () => {
      calls.push(this.call(system));
      timer = this.clockOf(system).schedule(everyMs, next);
    };
    let timer = this.clockOf(system).schedule(0, next);
    await work();
    timer.cancel();
    return (await this.clock.settle(Promise.all(calls))).flat();
  }

  /** How much virtual time the work takes, in milliseconds. */
  async timed(work: Promise<unknown>): Promise<number> {
    const begunAt = this.clock.now();
    return await this.clock.settle(work.then(() => this.clock.now() - begunAt));
  }
}
