import type { ClusterSystem } from "@rollcall/cluster";
import type * as Actors from "@rollcall/cluster/actors";
import type * as Entities from "@rollcall/entities";
import { load, MixedWorld } from "./mixed-world.ts";
import type { Packages } from "./released-packages.ts";

interface Counter {
  add(by: number): Promise<number>;
  /** Sets an alarm, which adds 1,000,000. */
  remind(inMs: number): Promise<void>;
}

export interface CounterNode {
  readonly system: ClusterSystem;
  readonly host: string;
  /** @param type from 0. Default 0 */
  counter(key: string, type?: number): Counter;
  /** Those of the first type. */
  keys(): AsyncIterable<string>;
}

/** Nodes of several releases, whose counters are in one simulated store. */
export class CounterWorld extends MixedWorld {
  async add(packages: Packages, host: string, types = 1): Promise<CounterNode> {
    const { DistributedActor } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
    const { entities } = load<typeof Entities>(packages, "@rollcall/entities");
    const system = await this.start(packages, host);
    const store = this.simulated.store.connect(this.clockOf(system), host);

    class Stored extends DistributedActor.with("add", "remind") {
      add(by: number): number {
        const { storage } = this.context;
        const count = (storage.get<number>("count") ?? 0) + by;
        if (by !== 0) storage.set("count", count);
        return count;
      }

      remind(inMs: number): void {
        this.context.storage.setAlarm("add", this.context.now() + inMs);
      }

      onAlarm(): void {
        this.add(1_000_000);
      }
    }
    const refs = Array.from({ length: types }, (_, at) => entities(system).host(`type${at}`, { actor: Stored, store }));
    const refsOf = (type = 0) => refs[type] as (typeof refs)[number];
    return { system, host, counter: (key, type) => refsOf(type).get(key), keys: () => refsOf().keys() };
  }
}
