import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { type ActorRef, DistributedActor, isActorError, wireType } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { type EntityRefs, type EntitySpec, entities, type Placement } from "@rollcall/entities";
import type { SimulatedClusterOptions } from "@rollcall/testkit";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import { nameOf, shardOf } from "../../src/kinds/entities/shards/entity-name.js";

export const NEVER = Number.POSITIVE_INFINITY;

export class Money {
  cents = 0;
}

const MONEY = wireType({
  name: "money",
  class: Money,
  encode: ({ cents }) => cents,
  decode: (cents: number) => Object.assign(new Money(), { cents }),
});

/** What the entity of a key does besides counting. */
export interface Habit {
  activateMs?: number;
  passivateMs?: number;
  /** The entity that `onPassivate` calls after that time. */
  reportsTo?: { add(): Promise<number> };
  /** Number of times that `onPassivate` throws. */
  failures?: number;
  stopsAtStart?: boolean;
  /** A part of its state. */
  carries?: unknown;
}

export class Tally extends DistributedActor.with("add", "host", "ticks") {
  readonly #key: string;
  readonly #world: MisbehavingWorld;
  #count = 0;

  constructor(key: string, world: MisbehavingWorld) {
    super();
    this.#key = key;
    this.#world = world;
  }

  async onActivate(state?: { readonly count: number }): Promise<void> {
    const { activateMs = 0, stopsAtStart } = this.#world.habitOf(this.#key);
    this.#world.starts.push(this.#key);
    await this.#world.take(activateMs);
    if (stopsAtStart) void this.context.stop();
    this.#count = state?.count ?? 0;
  }

  async onPassivate(): Promise<object> {
    const habit = this.#world.habitOf(this.#key);
    await this.#world.take(habit.passivateMs ?? 0);
    if (habit.reportsTo) await habit.reportsTo.add();
    if ((habit.failures ?? 0) === 0) return { count: this.#count, carries: habit.carries };
    habit.failures = (habit.failures ?? 0) - 1;
    throw new Error("the database is away");
  }

  async add(ms = 0): Promise<number> {
    await this.#world.take(ms);
    return ++this.#count;
  }

  host(): string {
    return this.context.id.node.host;
  }

  async *ticks(count: number): AsyncGenerator<number> {
    const { signal } = this.context;
    for (let tick = 0; tick < count; tick++) {
      await sleep(this.#world.clock, 1_000, signal);
      signal.throwIfAborted();
      yield ++this.#count;
    }
  }
}

export interface MisbehavingNode {
  readonly system: ClusterSystem;
  readonly tallies: EntityRefs<Tally>;
}

/** All shards on the node that started last, so that each join moves all of them. */
const ON_NEWEST: Placement = { name: "newest", choose: (_, nodes) => nodes.at(-1) as (typeof nodes)[0] };

/** Nodes whose entities are as slow or broken as a test says. */
export class MisbehavingWorld extends Simulation {
  readonly habits = new Map<string, Habit>();
  /** The habit of all other keys. */
  usual: Habit = {};
  /** The keys of all activations, and all warnings and errors. */
  readonly starts: string[] = [];
  readonly logged: Record<string, unknown>[] = [];
  readonly #spec: Omit<EntitySpec<typeof Tally>, "actor">;

  constructor(spec: Omit<EntitySpec<typeof Tally>, "actor"> = {}, options: SimulatedClusterOptions = {}) {
    const log = (details: object, message: string) => void this.logged.push({ ...details, message });
    const configure = (settings: ClusterSettings) => {
      settings.leadership.minimumMembers = 1;
      settings.logger = { debug() {}, info() {}, warn: log, error: log };
      return options.configure?.(settings);
    };
    super({ ...options, configure });
    this.#spec = { placement: ON_NEWEST, ...spec };
  }

  habitOf(key: string): Habit {
    return this.habits.get(key) ?? this.usual;
  }

  async take(ms: number): Promise<void> {
    if (ms > 0) await (ms === NEVER ? new Promise(() => {}) : sleep(this.clock, ms));
  }

  /** Starts a node that joins the first one that runs, and gives it a second to take over. */
  async add(types = [MONEY], afterMs = 1_000): Promise<MisbehavingNode> {
    const [first] = this.running;
    const system = await this.start({ configure: ({ actors }) => void Object.assign(actors, { types }) });
    if (first !== undefined) await this.join([system], first);
    const tallies = this.host(system);
    await this.clock.advance(afterMs);
    return { system, tallies };
  }

  host(system: ClusterSystem): EntityRefs<Tally> {
    return entities(system).host("tally", { actor: Tally, ...this.#spec }, this);
  }

  /** The result of a call, or the code of its error. */
  outcome<T>(call: Promise<T>): Promise<T | string> {
    return this.clock.settle(call.catch(codeOf), 600_000);
  }

  /** Calls an entity ten times a second until `stop`, which resolves with the outcomes. */
  keepCalling(tally: ActorRef<Tally>): { stop(): Promise<(number | string)[]> } {
    const calls: Promise<number | string>[] = [];
    let isOver = false;
    const calling = (async () => {
      for (; !isOver; await this.take(100)) calls.push(tally.add().catch(codeOf));
      return await Promise.all(calls);
    })();
    return {
      stop: () => {
        isOver = true;
        return this.clock.settle(calling);
      },
    };
  }
}

export function codeOf(error: unknown): string {
  return isActorError(error) ? String(error.remote?.code ?? error.code) : String(error);
}

/** Keys that share a shard. */
export function neighbours(count: number, prefix = "k", shard = 0): string[] {
  const keys: string[] = [];
  for (let at = 0; keys.length < count; at++)
    if (shardOf(nameOf("tally", prefix + at)) === shard) keys.push(prefix + at);
  return keys;
}

/** The numbers from `first` on, as many as there are outcomes. */
export function countingFrom(first: number, outcomes: readonly unknown[]): number[] {
  return outcomes.map((_, at) => first + at);
}

export async function readAll<T>(values: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const value of values) all.push(value);
  return all;
}
