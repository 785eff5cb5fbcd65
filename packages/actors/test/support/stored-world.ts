import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import {
  type ActorRef,
  type AlarmAttempt,
  DistributedActor,
  type DurableStorage,
  type FailedSend,
  type KeyedActorContext,
  type StoreExplanation,
} from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import { type EntitySpec, type EntityType, entities, type Placement } from "@rollcall/entities";
import type { SimulatedClusterOptions } from "@rollcall/testkit";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import { codeOf } from "./misbehaving-world.js";

/** The body of a method. Functions cannot be sent, so calls carry its number. */
export type Script<Result = unknown> = (storage: DurableStorage, context: KeyedActorContext) => Result;

/** Runs the scripts of a test. */
export class Box extends DistributedActor.with("run", "add", "follow") {
  readonly #key: string;
  readonly #world: StoredWorld;

  constructor(key: string, world: StoredWorld) {
    super();
    this.#key = key;
    this.#world = world;
  }

  onActivate(): unknown {
    this.#world.starts.push(this.#key);
    return this.#world.onActivate?.(this.context.storage, this.context);
  }

  onPassivate(): unknown {
    return this.#world.onPassivate?.(this.context.storage, this.context);
  }

  override onStop(): void {
    this.#world.onStop?.(this.context.storage, this.context);
  }

  override onWritesUndone(): void | Promise<void> {
    return this.#world.onWritesUndone?.(this.context.storage, this.context);
  }

  onAlarm(name: string, attempt: AlarmAttempt): unknown {
    const { id, storage } = this.context;
    this.#world.fired.push({ key: this.#key, name, at: this.context.now(), host: id.node.host });
    return this.#world.onAlarm?.(storage, name, this.#key, attempt);
  }

  onSendFailed(send: FailedSend): unknown {
    return this.#world.onSendFailed?.(this.context.storage, send);
  }

  run(script: number): unknown {
    return this.#world.scripts[script]?.(this.context.storage, this.context);
  }

  add(by = 1): number {
    const { storage } = this.context;
    const count = (storage.get<number>("count") ?? 0) + by;
    if (by !== 0) storage.set("count", count);
    return count;
  }

  /** Yields the count ten times a second. */
  async *follow(): AsyncGenerator<number> {
    for (const { signal } = this.context; !signal.aborted; await sleep(this.context.clock, 100, signal)) {
      yield this.add(0);
    }
  }
}

export interface StoredNode {
  readonly system: ClusterSystem;
  readonly boxes: EntityType<Box>;
}

/** All shards on the node that started last, so that each join moves all of them. */
export const ON_NEWEST: Placement = { name: "newest", choose: (_, nodes) => nodes.at(-1) as (typeof nodes)[0] };

type BoxSpec = Omit<EntitySpec<typeof Box>, "actor">;

/** Nodes whose entities keep their states in one simulated database. */
export class StoredWorld extends Simulation {
  readonly scripts: Script[] = [];
  /** The keys of all activations, all calls of `onAlarm`, and all warnings and errors. */
  readonly starts: string[] = [];
  readonly fired: { key: string; name: string; at: number; host: string }[] = [];
  readonly logged: Record<string, unknown>[] = [];
  onActivate: Script | undefined;
  onPassivate: Script | undefined;
  onStop: Script | undefined;
  onWritesUndone: Script<void | Promise<void>> | undefined;
  onAlarm: ((storage: DurableStorage, name: string, key: string, attempt: AlarmAttempt) => unknown) | undefined;
  onSendFailed: ((storage: DurableStorage, send: FailedSend) => unknown) | undefined;
  /** Stands between a node and the store. */
  wrap: (store: Store) => Store = (store) => store;
  readonly #spec: BoxSpec;

  constructor(spec: BoxSpec = {}, options: SimulatedClusterOptions = {}) {
    const log = (details: object, message: string) => void this.logged.push({ ...details, message });
    const configure = (settings: ClusterSettings) => {
      settings.leadership.minimumMembers = 1;
      settings.logger = { debug() {}, info() {}, warn: log, error: log };
      return options.configure?.(settings);
    };
    super({ ...options, configure });
    this.#spec = { placement: ON_NEWEST, ...spec };
  }

  get now(): number {
    return this.clock.wallTime();
  }

  /** Starts a node that joins the first one that runs, and gives it time to take over. */
  async add(spec: BoxSpec = {}): Promise<StoredNode> {
    const [first] = this.running;
    const system = await this.start();
    if (first !== undefined) await this.join([system], first);
    const boxes = this.host(system, spec);
    await this.clock.advance(2_000);
    return { system, boxes };
  }

  host(system: ClusterSystem, spec: BoxSpec = {}): EntityType<Box> {
    return entities(system).host(
      "box",
      { actor: Box, handsOverCache: true, store: this.wrap(this.storeOf(system)), ...this.#spec, ...spec },
      this,
    );
  }

  /** The argument of `run` for a script. */
  script(script: Script): number {
    return this.scripts.push(script) - 1;
  }

  /** The keys of the pages that the database has. */
  pages(): Promise<readonly string[]> {
    return this.clock.settle(
      this.store.connect().keys({ collection: "simulated/box~pages", from: "", limit: 100_000 }),
    );
  }

  recordOf(key: string) {
    return this.store.read({ collection: "simulated/box", key });
  }

  /** Begins a call that runs a script. */
  call<Result>(box: ActorRef<Box>, script: Script<Result>): Promise<Awaited<Result>> {
    return box.run(this.script(script)) as Promise<Awaited<Result>>;
  }

  /** The result of a script, or the code of its error. */
  run<Result>(box: ActorRef<Box>, script: Script<Result>): Promise<Awaited<Result> | string> {
    return this.outcome(this.call(box, script));
  }

  /** The result of a call, or the code of its error. */
  outcome<T>(call: Promise<T>): Promise<T | string> {
    return this.clock.settle(call.catch(codeOf), 600_000);
  }

  /** The values of a key as the database has them. */
  stored(key: string): Record<string, unknown> | undefined {
    const state = this.store.read({ collection: "simulated/box", key })?.state;
    return state == null ? undefined : JSON.parse(state).values;
  }

  /** Writes a record as another program would. */
  async plant(key: string, state: string | null, alarms: { name: string; at: number }[] = [], shard = 0) {
    const store = this.store.connect();
    const id = { collection: "simulated/box", key };
    const [record] = await this.clock.settle(store.claim([id]));
    await this.clock.settle(store.commit([{ ...id, version: record?.version ?? 0, state, alarms, shard }]));
  }
}

export function storeOf({ system }: StoredNode): StoreExplanation {
  return system.cluster.explain().actors?.storage?.stores[0] as StoreExplanation;
}

export const keysUpTo = (count: number): string[] => Array.from({ length: count }, (_, at) => `k${at}`);

export const hostsOf = (nodes: readonly StoredNode[]) => nodes.map(({ system }) => system.cluster.self.host);

export async function addMany(world: StoredWorld, count: number): Promise<StoredNode[]> {
  const nodes: StoredNode[] = [];
  while (nodes.length < count) nodes.push(await world.add());
  return nodes;
}

/** A node that never meets the others. */
export async function addStranger(world: StoredWorld): Promise<StoredNode> {
  const system = await world.start();
  const boxes = world.host(system);
  await world.clock.advance(2_000);
  return { system, boxes };
}
