import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { ExtensionExplanations } from "@rollcall/cluster/internal";
import { actorsOf } from "@rollcall/cluster/internal";
import type { Store } from "@rollcall/core/store";
import { type EntityType, entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { keysUpTo } from "../../support/stored-world.js";

class Counter extends DistributedActor.with("add", "fence", "hang") {
  add(): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }

  fence(): number {
    return this.context.fence;
  }

  hang(): Promise<void> {
    return new Promise(() => {});
  }
}

export interface HostOfTypes {
  readonly system: ClusterSystem;
  readonly types: readonly EntityType<Counter>[];
}

/** Nodes that host the same stored types. Counts their messages and their writes of locks. */
export class ManyTypes extends SimulatedCluster {
  readonly errors: string[] = [];
  readonly locks = { written: 0, removed: 0 };
  messages = 0;
  readonly #types: number;

  constructor(types: number) {
    const logger = {
      debug() {},
      info() {},
      warn() {},
      error: (_: object, text: string) => void this.errors.push(text),
    };
    super({ backend: true, configure: (settings) => void Object.assign(settings, { logger }) });
    this.#types = types;
  }

  /** What the running nodes have sent, for each type and ordered pair of nodes. */
  get bytesOfTypeAndPair(): number {
    const { length } = this.running;
    const bytes = this.running.reduce((sum, { cluster }) => sum + cluster.explain().associations.sentBytes, 0);
    return bytes / (length * (length - 1) * this.#types);
  }

  /** Starts nodes together, and gives them time to claim their shards. */
  async add(
    count: number,
    prepare?: (system: ClusterSystem, at: number) => unknown,
  ): Promise<[HostOfTypes, HostOfTypes, ...HostOfTypes[]]> {
    const start = async (_: string, at: number) => {
      const system = await this.start();
      prepare?.(system, at);
      return this.#host(system);
    };
    const hosts = await Promise.all(keysUpTo(count).map(start));
    await this.clock.settle(Promise.all(hosts.map(({ system }) => system.cluster.joined())));
    await this.clock.advance(4_000);
    return hosts as [HostOfTypes, HostOfTypes];
  }

  /** Adds 1 to so many keys of each type. @returns the distinct results */
  async addToKeys({ types }: HostOfTypes, keys: number): Promise<number[]> {
    const calls = types.flatMap((type) => keysUpTo(keys).map((key) => type.get(key).add()));
    return [...new Set(await this.clock.settle(Promise.all(calls)))];
  }

  #host(system: ClusterSystem): HostOfTypes {
    const [services, plain] = [actorsOf(system), this.storeOf(system)];
    const send = services.send.bind(services);
    services.send = (...args) => ++this.messages > 0 && send(...args);
    const commit: Store["commit"] = (writes, request) => {
      for (const { collection, state } of writes)
        if (collection.endsWith("/$/slots")) this.locks[state === null ? "removed" : "written"]++;
      return plain.commit(writes, request);
    };
    const store = { ...plain, commit };
    return {
      system,
      types: keysUpTo(this.#types).map((name) => entities(system).host(name, { actor: Counter, store })),
    };
  }
}

/** The number of shards of all types that a node runs. */
export function ownedShards({ system }: HostOfTypes): number {
  const types = Object.values(
    (system.cluster.explain().actors?.extensions?.entities ?? {}) as ExtensionExplanations["entities"],
  );
  return types.reduce((sum, { host }) => sum + (host?.shards.owned ?? 0), 0);
}
