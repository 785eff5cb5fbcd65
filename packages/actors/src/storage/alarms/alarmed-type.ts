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
  /** The key in the store for the name of an actor, and the inverse. */
  readonly keyOf: (name: string) => string;
  readonly nameOf: (key: string) => string;
  /** @internal */
  readonly host?: () => StorageHost;
  /** The node has dropped its instances and leaves the keys to other hosts, or takes a share again. */
  readonly standAside?: (isAside: boolean) => void;
}

/** See `ShardType`. */
export interface AlarmedType {
  readonly name: string;
  readonly actor: ActorClass;
  readonly hookTimeoutMs?: number | undefined;
  readonly single?: object;
  readonly storage?: ShardStorage | undefined;
  readonly slotOf: (name: string) => number;
  readonly about: (name: string) => object;
  readonly choose: (shard: number) => string | undefined;
}

export interface AlarmedShard {
  readonly number: number;
  /** @internal The numbers of all shards that this object stands for. */
  readonly numbers: readonly number[];
  readonly isOpen: boolean;
  readonly states: { readonly alarms: ShardAlarms };
  readonly calls: { resume(nodeId: string): void };
  readonly residents: ReadonlyMap<string, { readonly stored: AlarmedInstance | undefined }>;
}

export interface AlarmedInstance extends Pick<OutputGate, "contents" | "failure" | "name" | "verify"> {
  readonly alarms: InstanceAlarms;
  readonly attempts: AlarmAttempts;
  readonly nextAlarm: Waking | undefined;
  /** @internal */
  wakeSectionTasks(): boolean;
  /** @internal */
  readonly cell: {
    readonly isStopping: boolean;
    /** @internal */
    guardSignal(signal: AbortSignal): AbortSignal;
  };
  /** @internal */
  readonly hasEnded: boolean;
  /** @internal */
  readonly draft: OutputGate["draft"];
  /** @internal */
  runTask(access: RunAccess, run: () => unknown): void;
  /** @internal */
  taskEnded(scope: OutputScope | undefined): void;
}

/** An alarm that the store has under another shard than that of its key. */
export interface StrayAlarm {
  readonly collection: string;
  readonly key: string;
  readonly at: number;
}

/** See `NodeStorage`. */
export interface AlarmedNode {
  readonly live: LiveBytes;
  readonly lone: IsolatedAttempt;
  readonly suspected: SuspectedAlarms;
  quietMs(): number;
  tell(nodeId: string, alarm: StrayAlarm): void;
}
