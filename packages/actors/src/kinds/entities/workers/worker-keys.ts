import { DistributedActor, Refusal } from "../../../kernel/index.js";
import type { Shard } from "../../../sharding/index.js";
import { type Page, pageOf } from "../shards/key-queries.js";
import type { DesiredSet } from "./desired-set.js";

export interface WorkerKeysContext {
  readonly shard: Shard;
  /** The name under which the shard is called. */
  readonly shardName: string;
  /** The stored keys, or the names of a fixed number of workers. */
  readonly wanted: DesiredSet | ReadonlySet<string>;
}

/** The wanted workers of one shard. It is called like an actor, and is never spawned. */
export class WorkerKeys extends DistributedActor.with("has", "page", "add", "remove") {
  readonly #context: WorkerKeysContext;

  constructor(context: WorkerKeysContext) {
    super();
    this.#context = context;
  }

  async has(name: string): Promise<boolean> {
    return (await this.#names()).has(name);
  }

  async page(after: string): Promise<Page> {
    return pageOf(await this.#names(), after);
  }

  add(name: string): Promise<boolean> {
    return this.#whileOwned(this.#desiredSet("add").change(name, true));
  }

  /** @param isOwnRun whether the run of this worker asks, which would otherwise wait for its own end */
  async remove(name: string, isOwnRun?: boolean): Promise<boolean> {
    const wasWanted = await this.#whileOwned(this.#desiredSet("remove").change(name, false));
    const stopped = this.#context.shard.activations.get(name)?.task?.stop();
    if (isOwnRun !== true) await stopped;
    return wasWanted;
  }

  async #names(): Promise<ReadonlySet<string>> {
    const { wanted } = this.#context;
    return "known" in wanted ? await this.#whileOwned(wanted.known()) : wanted;
  }

  #desiredSet(method: string): DesiredSet {
    const { shard, wanted } = this.#context;
    if ("known" in wanted) return wanted;
    const why = `${shard.host.type.name} has a fixed count, so ${method}() cannot change its keys`;
    throw new Refusal("INVALID_OPTION", `${why}. Host it with a store and without count.`);
  }

  /**
   * Turns a failure into a refusal if the shard has moved, so that the caller repeats its request at the next owner.
   */
  async #whileOwned<Result>(request: Promise<Result>): Promise<Result> {
    try {
      return await request;
    } catch (error) {
      const { shardName, shard } = this.#context;
      if (shard.runs) throw error;
      throw new Refusal("ACTOR_STOPPED", `The keys of ${shard.host.type.name} are moving.`, { actor: shardName });
    }
  }
}
