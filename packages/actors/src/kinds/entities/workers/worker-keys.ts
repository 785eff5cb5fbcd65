import { DistributedActor, Refusal } from "../../../kernel/index.js";
import type { ShardGroup } from "../../../sharding/index.js";
import { type Page, pageOf } from "../shards/key-queries.js";

/** The wanted workers of a type, in the shards that this node owns. The methods reject if the shard has moved. */
export interface WantedKeys {
  readonly group: ShardGroup;
  /** Undefined if the keys are stored. */
  readonly count: number | undefined;
  namesIn(shard: number): Promise<ReadonlySet<string>>;
  /** Only for stored keys. @returns whether the keys have changed */
  change(shard: number, name: string, isWanted: boolean): Promise<boolean>;
}

/** The wanted workers of one shard. It is called like an actor, and is never spawned. */
export class WorkerKeys extends DistributedActor.with("has", "page", "add", "remove") {
  readonly #wanted: WantedKeys;
  readonly #shard: number;
  /** The name under which the shard is called. */
  readonly #shardName: string;

  constructor(wanted: WantedKeys, shard: number, shardName: string) {
    super();
    this.#wanted = wanted;
    this.#shard = shard;
    this.#shardName = shardName;
  }

  async has(name: string): Promise<boolean> {
    return (await this.#whileOwned(this.#wanted.namesIn(this.#shard))).has(name);
  }

  /** @param others further shards. The response covers those that could take this call now, and have no key */
  async page(after: string, others: readonly number[] = []): Promise<Page> {
    const isEmpty = async (number: number) => {
      const shard = this.#wanted.group.shards[number];
      if (!shard?.acceptsCalls || !shard.isReady("", false)) return false;
      // The caller asks again for a shard that fails here, and then gets its error.
      return await this.#wanted.namesIn(number).then(
        ({ size }) => size === 0,
        () => false,
      );
    };
    const own = this.#whileOwned(this.#wanted.namesIn(this.#shard));
    const [names, ...areEmpty] = await Promise.all([own, ...others.map(isEmpty)]);
    return { ...pageOf(names, after), uncovered: others.filter((_, at) => !areEmpty[at]) };
  }

  add(name: string): Promise<boolean> {
    return this.#change("add", name);
  }

  /** @param isOwnRun whether the run of this worker asks, which would otherwise wait for its own end */
  async remove(name: string, isOwnRun?: boolean): Promise<boolean> {
    const wasWanted = await this.#change("remove", name);
    const stopped = this.#wanted.group.shards[this.#shard]?.activations.get(name)?.task?.stop();
    if (isOwnRun !== true) await stopped;
    return wasWanted;
  }

  #change(method: "add" | "remove", name: string): Promise<boolean> {
    const { count, group } = this.#wanted;
    if (count === undefined) return this.#whileOwned(this.#wanted.change(this.#shard, name, method === "add"));
    const why = `${group.type.name} has a fixed count, so ${method}() cannot change its keys`;
    throw new Refusal("INVALID_OPTION", `${why}. Host it with a store and without count.`);
  }

  /**
   * Turns a failure into a refusal if the shard has moved, so that the caller repeats its request at the next owner.
   */
  async #whileOwned<Result>(request: Promise<Result>): Promise<Result> {
    try {
      return await request;
    } catch (error) {
      const { shards, type } = this.#wanted.group;
      if (shards[this.#shard]?.runs) throw error;
      throw new Refusal("ACTOR_STOPPED", `The keys of ${type.name} are moving.`, { actor: this.#shardName });
    }
  }
}
