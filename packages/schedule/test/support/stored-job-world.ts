import type { ClusterSystem } from "@rollcall/cluster";
import type { Store, StoredRecord } from "@rollcall/core/store";
import { SimulatedStore, type SimulatedStoreOptions } from "@rollcall/testkit";
import type { ScheduleExplanation, ScheduleOptions } from "../../src/index.js";
import { JobWorld } from "./job-world.js";

/** Simulated nodes whose job has a store. */
export class StoredJobWorld extends JobWorld {
  override readonly store: SimulatedStore;
  /** Stands between a node and the store. */
  wrap: (store: Store) => Store = (store) => store;

  constructor(expression: string, options: ScheduleOptions = {}, seed = 1, lagMs?: SimulatedStoreOptions["lagMs"]) {
    super(expression, options, { seed });
    this.store = new SimulatedStore({ clock: this.clock, random: this.random, lagMs });
  }

  protected override optionsOf(system: ClusterSystem): ScheduleOptions {
    const store = this.wrap(this.storeOf(system));
    return { ...super.optionsOf(system), store };
  }

  get recordId() {
    return { collection: `${this.systems[0]?.cluster.self.system}/job`, key: "job" };
  }

  get state(): string | null | undefined {
    return this.store.read(this.recordId)?.state;
  }

  /** Replaces the state of the job. */
  async put(state: string): Promise<void> {
    const store = this.store.connect();
    const [{ version }] = (await this.clock.settle(store.claim([this.recordId]))) as [StoredRecord];
    await this.clock.settle(store.commit([{ ...this.recordId, version, state, alarms: [], shard: 0 }]));
  }

  /** What the node that has the job reports. */
  get explained(): ScheduleExplanation | undefined {
    const jobs = this.running.flatMap(({ cluster }) => cluster.explain().actors?.extensions?.schedule ?? []);
    return (jobs as ScheduleExplanation[]).find(({ here }) => here !== undefined);
  }

  /** What the nodes have logged about the job. */
  get said(): string[] {
    return this.logged.filter((message) => message.includes("scheduled job"));
  }

  /** @param time such as `08:00:05` */
  advanceTo(time: string): Promise<void> {
    return this.clock.advance(Date.parse(`2027-06-01T${time}Z`) - this.clock.wallTime());
  }

  killAll(): void {
    for (const system of this.running) this.kill(system);
  }

  split(nodes: readonly ClusterSystem[]): void {
    this.network.partition(nodes.slice(0, 2).map(hostOf), nodes.slice(2).map(hostOf));
  }
}

export function hostOf({ cluster }: ClusterSystem): string {
  return cluster.self.host;
}
