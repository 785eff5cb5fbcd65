import { type ActorServices, type Peers, type PendingCalls, type SharedServices, WorkLimit } from "../kernel/index.js";
import type { NodeEntities } from "../kinds/entities/index.js";
import { NodePools, NodeReceptionist, NodeSingletons } from "../kinds/index.js";
import { BackgroundSteps, type OperatedType, ReadinessGate, ShardDrain, TaskDrain } from "../sharding/index.js";
import { BucketCache, NodeStorage } from "../storage/index.js";

/** The services that send messages or set timers. Each is undefined until the program or another node uses it. */
interface OnDemand {
  storage?: NodeStorage;
  receptionist?: NodeReceptionist;
  singletons?: NodeSingletons;
  pools?: NodePools;
  entities?: NodeEntities;
}

/**
 * What a node consists of, above the mailboxes and channels of its `ActorRuntime`. This file creates each service that
 * exists once on a node, and stops these services in order. All tiers reach them as `services.shared`.
 */
export class NodeServices implements SharedServices {
  /** Limits the alarms, sends and starts of workers that run at once. */
  readonly workLimit: WorkLimit;
  /** Limits the memory of the indexes of receipts. */
  readonly bucketCache = new BucketCache();
  /** Keeps shards away until the readiness checks of the program have passed. */
  readonly readinessGate: ReadinessGate;
  /** Delays a leave until the shards of the node can move. */
  readonly shardDrain: ShardDrain;
  readonly taskDrain: TaskDrain;
  /** Paces the steps of moves that no call waits for. */
  readonly backgroundSteps: BackgroundSteps;
  /** The types that are taking shards from other nodes. They share one limit. */
  readonly typesTakingOver = new Set<object>();
  /** The types that operators can inspect and repair, by name. */
  readonly operatedTypes = new Map<string, OperatedType>();
  readonly inUse: OnDemand = {};
  readonly #kernel: ActorServices;
  readonly #peers: Peers;
  readonly #localCalls: PendingCalls;
  #isStopped = false;

  constructor(kernel: ActorServices, peers: Peers, localCalls: PendingCalls) {
    this.#kernel = kernel;
    this.#peers = peers;
    this.#localCalls = localCalls;
    this.workLimit = new WorkLimit(kernel.node);
    this.readinessGate = new ReadinessGate(kernel);
    this.shardDrain = new ShardDrain(kernel);
    this.taskDrain = new TaskDrain(kernel);
    this.backgroundSteps = new BackgroundSteps(kernel);
  }

  /** The sessions with stores, and the memory limit of stored states. */
  get storage(): NodeStorage {
    this.inUse.storage ??= this.#started(new NodeStorage(this.#kernel));
    return this.inUse.storage;
  }

  get storageInUse(): NodeStorage | undefined {
    return this.inUse.storage;
  }

  /** The registrations and the gossiped tags of all nodes. */
  get receptionist(): NodeReceptionist {
    this.inUse.receptionist ??= this.#started(new NodeReceptionist(this.#kernel));
    return this.inUse.receptionist;
  }

  get singletons(): NodeSingletons {
    this.inUse.singletons ??= this.#started(new NodeSingletons(this.#kernel, this.receptionist));
    return this.inUse.singletons;
  }

  get pools(): NodePools {
    this.inUse.pools ??= new NodePools(this.#kernel, this.receptionist, this.#peers, this.#localCalls);
    return this.inUse.pools;
  }

  /**
   * The entities and workers, with their share of the heap and their tables of owners.
   *
   * @param Entities is passed in, so that a node without entities does not load their code
   */
  entities(Entities: typeof NodeEntities): NodeEntities {
    if (this.inUse.entities === undefined) {
      this.inUse.entities = new Entities(this.#kernel);
      if (this.#isStopped) this.inUse.entities.stopRouting();
    }
    return this.inUse.entities;
  }

  /**
   * Stops the services, after the shards, pools and extensions that use them have stopped through `onStop`. The
   * receptionist is last, because the other services announce themselves through it.
   */
  stop(): void {
    const { entities, receptionist, singletons, storage } = this.inUse;
    this.#isStopped = true;
    entities?.stopRouting();
    storage?.stop();
    this.workLimit.stop();
    singletons?.stop();
    receptionist?.stop();
  }

  /** Stops a service at once if its first use comes after the node has stopped. */
  #started<Service extends { stop(): void }>(service: Service): Service {
    if (this.#isStopped) service.stop();
    return service;
  }
}

/** See `NodeEntities.reachable`. Undefined if the node uses no entities. */
export function ownersReachable(services: ActorServices, signal: AbortSignal): Promise<void> | undefined {
  return services.node.isClient ? undefined : (services.shared as NodeServices).inUse.entities?.reachable(signal);
}
