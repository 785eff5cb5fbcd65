/** What the alarms of a type need to know of the type, its shards, its instances and its node. */
import type { ActorClass, OutputScope, StorageOptions } from "../../kernel/index.js";
import type { OutputGate } from "../gate/output-gate.js";
import type { RunAccess } from "../gate/task-writes.js";
import type { LiveBytes } from "../io/live-bytes.js";
import type { StorageHost } from "../session/vitals.js";
import type { AlarmAttempts } from "./alarm-attempts.js";
import type { Waking } from "./alarm-timers.js";
import type { InstanceAlarms } from "./instance-alarms.js";
import type { IsolatedAttempt } from "./isolated-attempt.js";
import type { ShardAlarms } from "./shard-alarms.js";
import type { SuspectedAlarms } from "./suspected-alarms.js";

export interface ShardStorage extends StorageOptions {
  /** Converts the name of an actor to its key in the store. `nameOf` is the inverse. */
  readonly keyOf: (name: string) => string;
  readonly nameOf: (key: string) => string;
  /** Returns this node's state as a host of the type, to which the storage reports its health. */
  readonly host?: () => StorageHost;
  /**
   * Tells the host of the type whether this node is cordoned, which means that it cannot use its store. With true, the
   * node has dropped its instances, and leaves the keys to other hosts. With false, it can take keys again.
   */
  readonly setCordoned?: (isCordoned: boolean) => void;
}

/** What the alarms need to know of a type of entities or a singleton. `ShardType` describes the members. */
export interface AlarmedType {
  readonly name: string;
  readonly actor: ActorClass;
  readonly hookTimeoutMs?: number | undefined;
  readonly single?: object;
  readonly storage?: ShardStorage | undefined;
  readonly shardOf: (name: string) => number;
  readonly about: (name: string) => object;
  readonly choose: (shard: number) => string | undefined;
}

export interface AlarmedShard {
  readonly number: number;
  /** The numbers of all shards that this object stands for. Shards without actors can share one object. */
  readonly numbers: readonly number[];
  readonly isOpen: boolean;
  readonly states: { readonly alarms: ShardAlarms };
  readonly calls: { resume(nodeId: string): void };
  readonly activations: ReadonlyMap<string, { readonly stored: AlarmedInstance | undefined }>;
}

export interface AlarmedInstance extends Pick<OutputGate, "contents" | "failure" | "name" | "verify"> {
  readonly alarms: InstanceAlarms;
  readonly attempts: AlarmAttempts;
  readonly nextAlarm: Waking | undefined;
  /**
   * Does the background work of lists, sends and idempotency keys if their alarm is due. Returns whether it
   * was.
   */
  wakeSectionTasks(): boolean;
  /** The actor's cell, which has its mailbox and knows whether the actor is stopping. */
  readonly cell: {
    readonly isStopping: boolean;
    /** Prepares a signal for the actor's code, so that the errors of its abort listeners are logged. */
    guardSignal(signal: AbortSignal): AbortSignal;
  };
  /** Whether the instance has stopped, and can neither write nor send any more. */
  readonly hasEnded: boolean;
  /** Tracks the uncommitted writes of the running method, and stores alarms beside those writes. */
  readonly draft: OutputGate["draft"];
  /** Begins the run of a task, outside any call. `access` says whether the run may still write. */
  runTask(access: RunAccess, run: () => unknown): void;
  /**
   * Tells the instance that the run of a task has ended. `scope` is the run's asynchronous context, in which
   * callbacks that it has left behind still run. The instance decides whether and from when those may write.
   */
  taskEnded(scope: OutputScope | undefined): void;
}

/**
 * An alarm that the store lists under another shard than the one its key belongs to, as after a rename with SQL. The
 * node that finds such an alarm passes it to the owner of the key.
 */
export interface StrayAlarm {
  readonly collection: string;
  readonly key: string;
  readonly at: number;
}

/** What the alarms of a type need of their node, shared with all other types. `NodeStorage` implements it. */
export interface AlarmedNode {
  readonly live: LiveBytes;
  readonly lone: IsolatedAttempt;
  readonly suspected: SuspectedAlarms;
  quietMs(): number;
  tell(nodeId: string, alarm: StrayAlarm): void;
}
