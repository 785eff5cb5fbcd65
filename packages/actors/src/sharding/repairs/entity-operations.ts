/**
 * What an operator can see of a single entity, and which repairs the operator can ask for.
 *
 * One key can be stuck while its node is healthy, for example with a record that cannot be read. A direct change in the
 * database would race with the running instance. So each operation goes to the owner of the key, as a call does, and a
 * repair stops the entity before it changes anything (`activations/shard-repairs.ts`). `actor-failures.ts` records
 * which keys are in trouble.
 *
 * The entities implement these interfaces. They are declared here, because the management package offers the operations
 * without loading the entities.
 */
import type { ActorServices, SectionsInspection } from "../../kernel/index.js";

/** Looks at one entity, and repairs it. Each function asks the owner of the key, and fails like a call. */
export interface EntityOperations {
  /**
   * Describes an entity without starting it.
   *
   * @throws ActorError `INVALID_OPTION` for `values` unless the type has `exposeValues`
   */
  inspect(key: string, options?: { readonly values?: boolean | undefined }): Promise<EntityInspection>;
  /** Stops the entity, so that its next call or alarm loads it again. @returns whether it ran */
  restart(key: string, options?: RepairOptions): Promise<boolean>;
  /**
   * Makes an alarm fire now: stops the entity, sets the alarm's time to now, and resets its count of attempts.
   *
   * @returns false if there is no such alarm
   */
  fireAlarm(key: string, name: string, options?: RepairOptions): Promise<boolean>;
  /** Stops the entity, and deletes an alarm. @returns false if there is no such alarm */
  deleteAlarm(key: string, name: string, options?: RepairOptions): Promise<boolean>;
  /**
   * Stops the entity, and deletes all that it has stored: values, alarms, lists, receipts and undelivered sends. A
   * record that cannot be read is deleted too, but the pages of its lists stay.
   *
   * @returns whether it existed
   */
  erase(key: string, options?: RepairOptions): Promise<boolean>;
}

/**
 * Repairs one send. `key` is that of the sender, which is stopped first, and `id` is from `sends` of its inspection.
 * Both functions are safe to repeat, and return false if the sender no longer has that send.
 */
export interface SendOperations {
  /**
   * Deletes the send without `onSendFailed`. An earlier attempt of a pending send may take effect, or may have done so.
   * If it was the last pending send to a receiver, about 50 bytes can stay in the receiver's record.
   */
  dropSend(key: string, id: string, options?: RepairOptions): Promise<boolean>;
  /**
   * Makes a send due now: ends the backoff of a pending send, or queues a send that its receiver has rejected again,
   * under a new id. Does not wait for the receiver.
   *
   * @throws ActorError `INVALID_OPTION` if a rejected send could count twice, because the receiver's method or the
   * sender's `onSendFailed` has already committed a part of its work
   */
  deliverSend(key: string, id: string, options?: RepairOptions): Promise<boolean>;
}

export type Repair = Exclude<keyof EntityOperations, "inspect">;
export type SendRepair = keyof SendOperations;

export interface RepairOptions {
  /**
   * Gives up a call or a hook that has not ended after 3 s. Its code may go on, but cannot write to its storage.
   * Without this option, the repair fails with `TIMED_OUT` then. Default false.
   */
  readonly force?: boolean | undefined;
}

/** One entity, as its owner sees it. */
export interface EntityInspection extends SectionsInspection {
  readonly type: string;
  readonly key: string;
  /** The node that owns the key, as `system@host:port#id`. */
  readonly owner: string;
  /**
   * Where the entity is in its life. `passivated`: it does not run, but has left a state or a record. `absent`: it does
   * not run, and has left nothing. `unknown`: see `problem`.
   */
  readonly status: "starting" | "running" | "stopping" | "passivated" | "absent" | "unknown";
  /** Number of calls that wait in the entity's mailbox, or for its next instance. */
  readonly waitingCalls: number;
  /** The call or hook in progress; of a reentrant entity, the latest. */
  readonly call?: { readonly method: string; readonly runningMs: number } | undefined;
  readonly openStreams: number;
  /** The last error of a call, an alarm or a start on this owner, which remembers those of 1,000 keys. */
  readonly lastError?: EntityFailure | undefined;
  /** The size of the entity's stored values, in bytes. Absent without a store. */
  readonly bytes?: number | undefined;
  /** The alarms that the entity has set, earliest first. */
  readonly alarms: readonly InspectedAlarm[];
  /** Why the entity's record cannot be loaded or read. */
  readonly problem?: string | undefined;
  /** The entity's stored values, in their stored form, which is JSON. Only if `inspect` was asked for `values`. */
  readonly values?: Readonly<Record<string, unknown>> | undefined;
}

export interface EntityFailure {
  /** What the entity was doing when it failed: the name of a method, `onAlarm`, `start`, or `commit`. */
  readonly during: string;
  readonly message: string;
  readonly agoMs: number;
}

/** An alarm of an entity, as `inspect` shows it. Times are milliseconds since 1970. */
export interface InspectedAlarm {
  readonly name: string;
  readonly at: number;
  /** Number of attempts that have begun and not succeeded. */
  readonly attempts: number;
  /** When the next attempt of the alarm is due. Later than `at` once an attempt has been made. */
  readonly nextAt: number;
  /** Set if the alarm stands for a task: the task's name, and for how long it has been running, in milliseconds. */
  readonly task?: { readonly name: string; readonly runningMs?: number | undefined };
}

/** The form in which an inspection travels to another node. `valuesJson` replaces `values` that cannot be sent. */
export type SentInspection = EntityInspection & { readonly valuesJson?: string };

/**
 * Prepares an inspection for sending to another node. A stored value can have the name `__proto__`, which nodes refuse
 * as a key. The values then travel as JSON.
 */
export function toSentInspection(inspection: EntityInspection): SentInspection {
  const { values = {}, ...rest } = inspection;
  return Object.hasOwn(values, "__proto__") ? { ...rest, valuesJson: JSON.stringify(values) } : inspection;
}

export function fromSentInspection({ valuesJson, ...inspection }: SentInspection): EntityInspection {
  return valuesJson === undefined ? inspection : { ...inspection, values: JSON.parse(valuesJson) };
}

/** What the tools of operators can do with a type of entities that this node hosts or calls. */
export interface OperatedType {
  readonly operations: EntityOperations & SendOperations;
  /**
   * Functions that call the type's distributed methods on a key, by method name. Methods that return streams are left
   * out.
   */
  readonly methods?: Map<string, (key: string, args: readonly unknown[]) => Promise<unknown>>;
  /** The keys with the most stored bytes, of those that this node has loaded and still owns. */
  largest(): readonly (readonly [key: string, bytes: number])[];
}

declare module "../../kernel/index.js" {
  interface SharedServices {
    readonly operatedTypes: Map<string, OperatedType>;
  }
}

/**
 * The entity types that operators can inspect and repair through this node, by name. For other packages, which do not
 * see `services.shared`.
 */
export function operatedTypes(services: ActorServices): Map<string, OperatedType> {
  return services.shared.operatedTypes;
}

/** The key of the gossiped tag with which a node offers to own shards of an entity type. */
export function hostsKey(type: string): string {
  return `$entities/${type}`;
}
