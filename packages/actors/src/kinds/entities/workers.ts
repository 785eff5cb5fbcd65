import type { ActorClass, AnyActor, Sound } from "../../kernel/index.js";
import type { FurtherArguments } from "./entities.js";
import type { NodeEntities } from "./node-entities.js";
import { limitsOf, type WorkerHooks, type WorkerSpec, type WorkerType } from "./worker-options.js";

/**
 * An actor class with the method `run`, whose constructor takes the key first, or nothing.
 *
 * @typeParam _Hint has no effect. The compiler prints it when a class does not fit
 */
export type WorkerClass<_Hint = "write run(signal), and let the constructor take the key first"> = new (
  key: string,
  ...args: never[]
) => AnyActor & Pick<WorkerHooks, "run">;

type WorkerContract = abstract new (key: string, ...args: never[]) => AnyActor & Pick<WorkerHooks, "run">;

/** Entities that run without being called. */
export interface Workers {
  /**
   * Lets this node run workers of a type, as long as it is up.
   *
   * The hosts share the workers by their `capacity`. Equal hosts may differ by one worker, or by 5 %. A few workers go
   * to the hosts that have the fewest workers of other types, but the even spread of each type comes first. If a node
   * is lost, only its own workers move. The workers of one shard always run on the same node. With `count`, each of the
   * first 1,024 workers has a shard of its own.
   *
   * With `settings.node.version`, a rolling update that starts each new node before it stops an old node moves each
   * worker once. Until the old node stops, the new node runs no workers: see `spareMs`.
   *
   * @param type the same on all nodes: letters, digits, `_` and `-`
   * @param args the arguments of the constructor after the key
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION`, `NAME_TAKEN` or `SHUT_DOWN`
   */
  host<Class extends WorkerClass>(
    type: string,
    spec: WorkerSpec<Class & Sound<Class>>,
    ...args: FurtherArguments<Class>
  ): WorkerType<InstanceType<Class>>;
  /**
   * Adds, removes and calls workers that other nodes host.
   *
   * @param actor the hosted class, or an abstract class that it extends: see `ActorContract`
   * @throws ActorError `INVALID_ACTOR` or `INVALID_OPTION`
   */
  proxy<Class extends WorkerContract>(type: string, actor: Class & Sound<Class>): WorkerType<InstanceType<Class>>;
  // Programs that implement or wrap this method need its signature for concrete classes, as the last one.
  /** Adds, removes and calls workers that other nodes host. */
  proxy<Class extends WorkerClass>(type: string, actor: Class & Sound<Class>): WorkerType<InstanceType<Class>>;
  /**
   * Stops hosting a type on this node, and resolves when the node's workers of that type have stopped. The other hosts
   * take over these workers.
   */
  stop(type: string): Promise<void>;
}

export function workersOf(node: NodeEntities): Workers {
  const host = (type: string, spec: WorkerSpec<ActorClass>, ...args: readonly unknown[]) => {
    const limits = limitsOf(type, spec);
    node.hostWorkers(type, { ...spec, maxLive: Infinity }, args, limits);
    return node.proxyWorkers(type, spec.actor);
  };
  const proxy = (type: string, actor: ActorClass) => node.proxyWorkers(type, actor);
  return { host, proxy, stop: (type: string) => node.stop(type) } as unknown as Workers;
}
