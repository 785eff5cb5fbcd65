import type {
  ActorClass,
  ActorContract,
  ActorRef,
  AlarmAttempt,
  ArgumentsOf,
  FailedSend,
  HostStorageOptions,
  MethodHint,
  Sound,
  SpawnOptions,
  StorageOptions,
} from "../../kernel/index.js";
import type { OwnershipLimits, OwnershipPhase } from "../../sharding/index.js";
import type { SingletonAllocation } from "./allocation.js";

/** The optional hooks that a singleton has in addition to the hooks of all actors. */
export interface SingletonHooks<State = unknown> {
  /**
   * Called when the instance becomes active, after `onStart` and before any call.
   *
   * @param state what `onPassivate` of the previous instance returned; undefined at first, and after a crash
   */
  onActivate?(state: State | undefined): void | Promise<void>;
  /**
   * Called after the last call and before `onStop`. The next instance starts afterwards, and receives the state that
   * this hook returns. The state has to be a value that a call can carry. If the hook throws, the instance keeps
   * running, and the node calls the hook again.
   */
  onPassivate?(): State | Promise<State>;
  /**
   * Called when an alarm of `this.context.storage` is due. The hook waits in the mailbox like a call. If the hook
   * throws, the node calls it again later.
   */
  onAlarm?(name: string, attempt?: AlarmAttempt): void | Promise<void>;
  /**
   * Called when the receiver of a `storage.send` has thrown an error. The hook waits in the mailbox like a call. If the
   * hook throws, the node calls it again later.
   */
  onSendFailed?(send: FailedSend): void | Promise<void>;
  /**
   * Called if `onSendFailed` has committed early and then did not return. Finish the work of `onSendFailed` here. The
   * node repeats this hook until the hook returns.
   */
  onCompensationInterrupted?(send: FailedSend): void | Promise<void>;
}

/** An actor class to host, with options. */
export interface SingletonOptions<Class extends ActorClass>
  extends Omit<SpawnOptions, "name">,
    OwnershipLimits,
    HostStorageOptions {
  readonly actor: Class;
  /**
   * Chooses the node that runs the instance. Use the same allocation on all nodes. Default: `onOldest()` if all hosts
   * have `settings.node.version`, otherwise `onLeader()`.
   */
  readonly allocation?: SingletonAllocation | undefined;
}

/** {@link SingletonOptions} whose `store` is the store itself. */
export interface SingletonSpec<Class extends ActorClass> extends SingletonOptions<Class> {
  readonly store?: StorageOptions["store"];
}

/**
 * Actors with one instance in the cluster: `system.singleton`.
 *
 * When two clusters meet that each run an instance, the instance with the higher address stops.
 */
export interface Singletons {
  /**
   * Lets this node run the instance, as long as the node is up. Returns a reference to the instance, which may run on
   * any node. Further calls with the same name only return the reference.
   *
   * @param name the same on all nodes: letters, digits and `_ - . : $`
   * @param actor an actor class with options
   * @param args the arguments of its constructor
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION` or `SHUT_DOWN`
   */
  host<Class extends ActorClass>(
    name: string,
    actor: SingletonOptions<Class & Sound<Class>>,
    ...args: ArgumentsOf<Class>
  ): ActorRef<InstanceType<Class>, MethodHint>;
  // TypeScript 5 and 6 cannot infer the class from this union if the options have a derived type.
  /**
   * Lets this node run the instance, as long as the node is up. Returns a reference to the instance, which may run on
   * any node. Further calls with the same name only return the reference.
   *
   * @param name the same on all nodes: letters, digits and `_ - . : $`
   * @param actor an actor class, which may have the hooks of `SingletonHooks`; or a class with options
   * @param args the arguments of its constructor
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION` or `SHUT_DOWN`
   */
  host<Class extends ActorClass>(
    name: string,
    actor: (Class & Sound<Class>) | SingletonOptions<Class & Sound<Class>>,
    ...args: ArgumentsOf<Class>
  ): ActorRef<InstanceType<Class>, MethodHint>;
  /**
   * Returns a reference to the instance without hosting it. Calls wait while there is no instance.
   *
   * @param actor the hosted class, or an abstract class that it extends
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION` or `SHUT_DOWN`
   */
  proxy<Class extends ActorContract>(
    name: string,
    actor: Class & Sound<Class>,
  ): ActorRef<InstanceType<Class>, MethodHint>;
  // Programs that implement or wrap this method need its signature for concrete classes, as the last one.
  /** Returns a reference to the instance without hosting it. Calls wait while there is no instance. */
  proxy<Class extends ActorClass>(name: string, actor: Class & Sound<Class>): ActorRef<InstanceType<Class>, MethodHint>;
}

/** An entry of `explain().actors.singletons`. */
export interface SingletonExplanation {
  readonly name: string;
  /** The node that runs the instance, as far as this node knows. */
  readonly instanceOn: string | undefined;
  /** Number of calls of this node that wait for an instance. */
  readonly waitingCalls: number;
  /** Undefined if this node does not host the singleton. */
  readonly host: SingletonHostExplanation | undefined;
}

/** The state of a singleton's host on this node, for `explain()`. */
export interface SingletonHostExplanation {
  readonly phase: OwnershipPhase;
  readonly allocation: string;
  /** The node that should run the instance, as this node sees it. */
  readonly chosen: string | undefined;
  /**
   * Members that have not yet confirmed that they run no instance, or are still handing over its state. No instance
   * starts on this node until they have, or are down.
   */
  readonly waitingFor: readonly string[];
  /** Set while a move waits for a task. That is not a problem. */
  readonly waitingMove?: string;
  /** Why the instance cannot move or start, or why the allocation failed. */
  readonly problem?: string | undefined;
}
