import type { ActorClass, SpawnOptions } from "../../kernel/index.js";
import type { ShardStorage } from "../../storage/index.js";
import type { OwnershipLimits } from "./type-options.js";

/** What a node hosts: a singleton is a type with one shard, and a type of entities has many. */
export interface ShardType<Activation> extends OwnershipLimits {
  readonly name: string;
  readonly slots: number;
  readonly actor: ActorClass;
  readonly spawn: Omit<SpawnOptions, "name">;
  /** The arguments of the constructor, the shard, and the details for logs, by the name of an actor. */
  readonly argsOf: (name: string) => readonly unknown[];
  readonly slotOf: (name: string) => number;
  readonly about: (name: string) => object;
  /** The node that should own a shard. */
  readonly choose: (shard: number) => string | undefined;
  /** Identifies the results of `choose`. Called before each decision, and may call `review` of the group. */
  readonly choices: () => unknown;
  /** Whether another node can take shards. If not, no move waits for the members. */
  readonly hasSuccessor?: () => boolean;
  /** @internal Whether a host rests. Its shards serve no calls, so they all move at once. */
  readonly isResting?: (nodeId: string) => boolean;
  /** @internal Whether a resting host has said that these shards need no grant from it. */
  readonly hasVacated?: (nodeId: string, shards: readonly number[]) => boolean;
  /** @internal See `Host.drain`. */
  readonly drain?: (hasSuccessor: boolean) => void;
  /** Set if the only shard has one actor, which starts without a call. */
  readonly single?: SingleActor;
  /** Set if the actors are workers, which have a task. */
  readonly workers?: ShardWorkers | undefined;
  /** Called when an actor starts, before it counts as running. */
  readonly onStart?: (activation: Activation) => void;
  /**
   * Called with the shards that stay on this node although `choose` names another one. Their calls have to come here.
   */
  readonly onKept?: (shards: ReadonlySet<number>) => void;
  /**
   * Whether a shard may stay on this node although `choose` names another one, such as for an open stream. False while a
   * member runs an older release, which would send its calls to the chosen node.
   */
  readonly mayKeep?: () => boolean;
  /** Whether this node claims the shards that no call waits for. Default: true. */
  readonly mayClaim?: () => boolean;
  /** Without it, actors have neither values nor alarms. */
  readonly storage?: ShardStorage | undefined;
  /** Time after which the state of an actor that does not run is deleted, in milliseconds. Default: never. */
  readonly expireMs?: number | undefined;
}

export interface ShardWorkers {
  /** A shard may have opened or closed, or have another owner. */
  readonly settled: (shard: number) => void;
  /** @internal Whether the present run of a worker will end by itself. Without a name: whether a new run would. */
  readonly willFinish?: (name?: string) => boolean;
  /** Whether the supervisor refers to the shard. */
  readonly isInUse?: (shard: number) => boolean;
}

export interface SingleActor {
  readonly name: string;
  /** The actor begins or ceases to accept calls. */
  readonly onServing: (isServing: boolean) => void;
  /** The actor could not start, and its store is not to blame. */
  readonly onFailedStart?: () => void;
  /** See `OwnershipMachineContext.mayHideState`. */
  readonly mayHideState: () => boolean;
  /** Whether the actor is a job with a run that a planned move or a shutdown has to wait for. */
  readonly hasRun?: () => boolean;
}
