import type * as Cluster from "@rollcall/cluster";
import { sleep } from "@rollcall/core";
import { defineBackend } from "@rollcall/core/backend";
import type { Lease } from "@rollcall/core/lease";
import type { RecordId, Store, StoredRecord } from "@rollcall/core/store";
import { type ProcessClock, randomNodeId, SimulatedCluster, seededRandom } from "@rollcall/testkit";
import { type Configure, type Node, SYSTEM, startNode } from "./node.ts";
import type { Load } from "./packages.ts";

/** A record of a store. */
interface Row extends RecordId, StoredRecord {
  readonly shard: number;
}

/** The cluster record or the access record. */
interface Value {
  readonly key: string;
  readonly value: string;
}

/** A line of a dump. */
export type Entry = Row | Value;

const VALUE_KEYS = [`${SYSTEM}/$cluster`, `${SYSTEM}/$access`];

/** Nodes of one build on the backend of the testkit, in virtual time. Use its methods inside {@link run}. */
export class SimulatedWorld {
  readonly #simulated: SimulatedCluster;
  readonly #load: Load;
  readonly #store: Store;
  readonly lease: Lease;
  /** Each record that a node has used, with the shard of its alarms, which a store does not return. */
  readonly #used = new Map<string, RecordId & { readonly shard: number }>();
  readonly #nodes = new Map<Node, ProcessClock>();
  readonly #startsAt: number;

  constructor(load: Load, startsAt: number) {
    this.#load = load;
    this.#startsAt = startsAt;
    this.#simulated = new SimulatedCluster({ startsAt: new Date(startsAt) });
    this.#store = this.#simulated.store.connect();
    this.lease = this.#simulated.leases.lease(this.#simulated.clock, "10.0.9.9");
  }

  get wallTime(): number {
    return this.#simulated.clock.wallTime();
  }

  get complaints(): string[] {
    return [...this.#nodes.keys()].flatMap(({ complaints }) => complaints);
  }

  /** Lets the time pass until `act` has ended, and then kills the nodes. */
  async run<Result>(act: () => Promise<Result>): Promise<Result> {
    try {
      return await this.#simulated.clock.settle(act(), 3_600_000);
    } finally {
      for (const node of this.#nodes.keys()) this.kill(node);
    }
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.#simulated.clock, ms);
  }

  async start(configure?: Configure): Promise<Node> {
    const { CLUSTER_TOKENS } = this.#load<typeof Cluster>("@rollcall/cluster");
    const { leases, network, registry, store } = this.#simulated;
    const host = `10.0.0.${this.#nodes.size + 1}`;
    const clock = this.#simulated.clock.process();
    // A node that reads a fixture needs another id than the node that has written it.
    const random = seededRandom(`${this.#startsAt} ${host}`);
    const parts = {
      discovery: registry.discovery(clock),
      lease: leases.lease(clock, host),
      store: this.#watched(store.connect(clock, host)),
    };
    const node = await startNode(this.#load, clock, (settings) => {
      settings.node.host = host;
      settings.backend = defineBackend({ name: "simulated", open: () => parts });
      settings.register = (container) => {
        container.registerInstance(CLUSTER_TOKENS.clock, clock);
        container.registerInstance(CLUSTER_TOKENS.random, random);
        container.registerInstance(CLUSTER_TOKENS.nodeId, () => randomNodeId(random));
        container.registerInstance(CLUSTER_TOKENS.transport, network.transport(settings.node.host, clock));
      };
      configure?.(settings);
    });
    this.#nodes.set(node, clock);
    return node;
  }

  kill(node: Node): void {
    this.#nodes.get(node)?.kill();
    this.#simulated.network.crash(node.system.cluster.self.host);
  }

  powerOff(host: string): void {
    this.#simulated.network.powerOff(host);
  }

  /** Kills the node as soon as it has committed a state with this text, so that the work on that state stays undone. */
  killAtCommit(node: Node, text: string, cause: () => Promise<unknown>): Promise<void> {
    const { store } = this.#simulated;
    return new Promise((resolve, reject) => {
      store.onWrite = ({ state }) => {
        if (!state?.includes(text)) return;
        store.onWrite = undefined;
        this.kill(node);
        resolve();
      };
      cause().catch(reject);
    });
  }

  record(type: string, key: string): StoredRecord | undefined {
    return this.#simulated.store.read({ collection: `${SYSTEM}/${type}`, key });
  }

  keys(type: string): Promise<readonly string[]> {
    return this.#store.keys({ collection: `${SYSTEM}/${type}`, from: "", limit: 1_000 });
  }

  async dump(): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (const [, { collection, key, shard }] of [...this.#used].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const record = this.#simulated.store.read({ collection, key });
      if (record !== undefined) entries.push({ collection, key, shard, ...record });
    }
    for (const key of VALUE_KEYS) {
      const found = await this.lease.values?.read(key);
      if (found !== undefined) entries.push({ key, value: found.value });
    }
    return entries;
  }

  async restore(entries: readonly Entry[]): Promise<void> {
    // A write with a guard is the only request that creates a record with a chosen version.
    const id = { collection: "restore", key: "guard" };
    const [{ version }] = (await this.#store.claim([id])) as [StoredRecord];
    const guard = { ...id, version };
    for (const entry of entries) {
      const result =
        "value" in entry
          ? await this.lease.values?.replace(entry.key, entry.value, { version: undefined })
          : (await this.#watched(this.#store).commit([{ ...entry, version: entry.version - 1, guard }]))[0];
      if (result === undefined || result === "fenced") throw new Error(`${entry.key} was not restored.`);
    }
  }

  #watched(store: Store): Store {
    const use = ({ collection, key, shard }: RecordId & { shard?: number }) => {
      const name = `${collection}\0${key}`;
      this.#used.set(name, { collection, key, shard: shard ?? this.#used.get(name)?.shard ?? 0 });
    };
    return {
      ...store,
      claim(ids, request) {
        ids.forEach(use);
        return store.claim(ids, request);
      },
      commit(writes, request) {
        writes.forEach(use);
        return store.commit(writes, request);
      },
    };
  }
}
