import type { Store } from "@rollcall/core/store";

/** The alarms of {@link ActorStorage}, and what applies to all of its content. */
interface StorageControl {
  /**
   * Calls `onAlarm(name)` of the actor at a time or soon after, at least once, and starts the actor for that. Replaces
   * an alarm of that name. The alarm is deleted when `onAlarm` returns, unless that has set it again.
   *
   * @param name 1 to 256 characters
   * @param at milliseconds since 1970, such as `this.context.now() + 60_000`, or a date
   * @throws ActorError `INVALID_ACTOR` without the method `onAlarm`; `INVALID_OPTION`; `TOO_LARGE` above 1,000 alarms
   */
  setAlarm(name: string, at: number | Date): void;
  /** The time of an alarm, in milliseconds since 1970. Undefined if it is not set. */
  getAlarm(name: string): number | undefined;
  /** Is a write, also if the alarm is not set. @returns whether it was set */
  deleteAlarm(name: string): boolean;
  /** Deletes all values, lists and alarms. Sends are still delivered, and idempotency keys are still remembered. */
  clear(): void;
  /**
   * Commits the writes so far, and resolves when they are durable. Also without any, the store confirms that no other
   * instance has loaded the record. Await it before an effect outside the cluster.
   * Rejects with `NOT_CONFIRMED` if the commit fails.
   */
  flush(): Promise<void>;
}

/**
 * `this.context.storage`: the values and alarms of an entity or a singleton. They are loaded before `onStart`, so all
 * methods but `flush` are synchronous. Responses, stream values, calls and topic messages of the actor wait until its
 * earlier writes are durable, and rest on the current state. If a method throws, its writes that are not committed yet are undone.
 */
export interface ActorStorage extends StorageControl {
  /** Returns a copy of a value. Changing the copy stores nothing. */
  get<Value = unknown>(name: string): Value | undefined;
  /**
   * Stores a copy of a value, which can be whatever a call can carry. Undefined deletes it.
   *
   * @throws ActorError `NOT_SENDABLE`; `TOO_LARGE` above `maxStorageBytes`; `INVALID_OPTION` without a `store`
   */
  set(name: string, value: unknown): void;
  /** Is a write, also if there is no such value. @returns whether there was one */
  delete(name: string): boolean;
  /** The names of all values, sorted. */
  names(): string[];
  /** The number of migrations that this state has been through. With `readsUpToMigration`, it tells the shape to keep. */
  readonly migrations?: number;
  /** The same object, with the names and types of its values checked by the compiler. */
  as<Values extends object>(): TypedStorage<Values>;
}

/** The result of {@link ActorStorage.as}. */
export interface TypedStorage<Values extends object> extends StorageControl {
  get<Name extends keyof Values & string>(name: Name): Values[Name] | undefined;
  set<Name extends keyof Values & string>(name: Name, value: Values[Name]): void;
  delete(name: keyof Values & string): boolean;
  names(): (keyof Values & string)[];
}

/** The second argument of `onAlarm`. */
export interface AlarmAttempt {
  /** 1 at first. With a store, it also counts attempts on other nodes, and those that a crash has interrupted. */
  readonly attempt: number;
  /** The time for which the alarm was set, in milliseconds since 1970. */
  readonly at: number;
}

/** Where and how a singleton or a type of entities keeps `this.context.storage`. The same on all nodes that host it. */
export interface StorageOptions {
  /** The store itself. Without one, an actor can have alarms but no values. */
  readonly store?: Store | undefined;
  /** Maximum size of the values of one actor as JSON, in bytes. Each commit writes all of them. Default 1 MiB. */
  readonly maxStorageBytes?: number | undefined;
  /**
   * Functions that bring stored values to today's shape, oldest first. Each runs for each actor that was stored before it
   * was added, ahead of `onStart`. Its result is stored with the next write of the actor, so it can run again until then,
   * unless it calls `flush()`. Only append to the list. To use lists, declare the parameter as `DurableStorage`.
   */
  readonly migrations?: readonly { migrate(storage: ActorStorage): void | Promise<void> }["migrate"][] | undefined;
  /**
   * The program also reads and writes states that a later release has put through this many migrations in all, so that
   * the later release can be rolled back. Default: the length of `migrations`.
   */
  readonly readsUpToMigration?: number | undefined;
  /** After so many attempts that have thrown or were interrupted, an alarm is deleted and logged. Default: never. */
  readonly maxAlarmAttempts?: number | undefined;
  /** How long an actor remembers an `idempotencyKey` at least, in milliseconds. A minute or more. Default: 24 hours. */
  readonly receiptLifetimeMs?: number | undefined;
}

/** {@link StorageOptions} as a program gives them when it hosts a type. */
export interface HostStorageOptions extends Omit<StorageOptions, "store"> {
  /**
   * `true` for that of `settings.backend`, or one that the program disposes, such as `postgresStore({ … })`. Without a
   * store, an actor can have alarms but no values.
   */
  readonly store?: Store | true | undefined;
}

/** The part `actors.storage` of `explain()`. Counts are since the start of the node. */
export interface StorageExplanation {
  readonly stores: readonly StoreExplanation[];
  /** One entry for each hosted type with `onAlarm`. */
  readonly alarms: readonly AlarmsExplanation[];
  /** The size of the values of the entities that run, and `settings.actors.maxLiveBytes`. */
  readonly live?: { readonly bytes: number; readonly maxBytes: number };
  /** For each type, the oldest sends that have failed for more than 5 s. Absent if there are none. */
  readonly stuckSends?: readonly StuckSend[];
  /** For each type, the largest actors that use more than half of a limit. Absent if there are none. */
  readonly nearLimit?: readonly KeyNearLimit[];
}

/** The sends of one actor to one receiver that are still stored. */
export interface PendingSends {
  /** Such as `wallet "bob"`. */
  readonly to: string;
  /** The method of the oldest send, and when it was made, in milliseconds since 1970. */
  readonly method: string;
  readonly since: number;
  readonly count: number;
  /** Whether the receiver has rejected the sends, so that they wait for `onSendFailed` of the sender. */
  readonly isRejected: boolean;
  /** Why the last attempt has failed. */
  readonly problem?: string | undefined;
}

export interface StuckSend extends PendingSends {
  /** The type of the sender, or the name of a singleton, which has no key. */
  readonly type: string;
  readonly key: string | undefined;
  /** Number of senders of this type on this node that have stuck sends, up to 1,000. */
  readonly senders: number;
}

export interface KeyNearLimit {
  /** A type of entities, or the name of a singleton, which has no key. */
  readonly type: string;
  readonly key: string | undefined;
  /** The bytes of its values against `maxStorageBytes`, or its number of receipts. */
  readonly of: "values" | "receipts";
  readonly used: number;
  readonly limit: number;
}

/** What an actor has stored besides values and alarms. Each member is absent if the actor has no such thing. */
export interface SectionsInspection {
  readonly lists?: readonly { readonly name: string; readonly length: number; readonly pages: number }[] | undefined;
  /** Number of receipts for idempotency keys. */
  readonly receipts?: number | undefined;
  /** The oldest first, for up to 100 receivers. */
  readonly sends?: readonly PendingSends[] | undefined;
}

/** What one node has done with one store. */
export interface StoreExplanation {
  readonly name: string;
  /** Number of records that were loaded. */
  readonly loads: number;
  /** Number of successful commits, and the sums of their writes, sizes and durations. */
  readonly commits: number;
  readonly writes: number;
  readonly bytes: number;
  readonly commitMs: number;
  /** Number of requests to the store that failed or timed out. */
  readonly failures: number;
  /** Number of writes and calls that were refused, by reason. */
  readonly refusals: {
    /** Another instance had loaded the record. */
    readonly fenced: number;
    /** Above `maxStorageBytes`, or too many alarms. */
    readonly tooLarge: number;
    /** Too many responses waited for commits. */
    readonly congested: number;
    /** The stored state could not be read or migrated. */
    readonly unreadable: number;
  };
  /** Number of responses and messages that wait for a commit now. */
  readonly waiting: number;
  /** The error of the last request, until one succeeds. */
  readonly problem: string | undefined;
  /**
   * Whether the stored actors of this node may respond. `none`: it runs none. `vouched`: the store is unavailable, also for
   * all other members, so reads go on. `late`: calls wait, or fail. Absent on nodes of earlier releases.
   */
  readonly tenure?: "none" | "held" | "vouched" | "late";
  /** Whether a node that is no member has held or wanted keys of this node within the last minute. */
  readonly hasOtherCluster?: boolean;
  /** The types, singletons and jobs that this node has left to other hosts, because only those can use the store. */
  readonly leftToOthers?: readonly string[];
  /** What tells its database from others. Undefined until the store has responded. */
  readonly identity?: string | undefined;
  /** How often this node has found that the store has gone back in time. */
  readonly rollbacks?: number;
  /** Why this node does not use it: it has vanished, was replaced, or is not that of the other hosts of a type. */
  readonly mismatch?: string | undefined;
}

/** The alarms of one type on one node. */
export interface AlarmsExplanation {
  /** The type of entities, or the name of the singleton. */
  readonly type: string;
  /** Number of runs of `onAlarm` that succeeded, and of attempts that failed. */
  readonly fired: number;
  readonly failed: number;
  /** Number of alarms that were deleted after `maxAlarmAttempts`. */
  readonly givenUp?: number;
  /** Number of known actors with an alarm whose time was more than 5 s ago, and how late the earliest one is. */
  readonly overdue: number;
  readonly overdueMs: number;
  /** The key of that one, if it is an entity. */
  readonly overdueKey?: string | undefined;
  /** Entities on any node whose alarm was interrupted at least twice in a row, as by a crash. */
  readonly interrupted?: readonly { readonly key: string; readonly interruptions: number }[];
}
