import {
  type ActorClass,
  ActorError,
  type ActorRef,
  type AlarmAttempt,
  type AnyActor,
  type FailedSend,
  type HostStorageOptions,
  type OwnershipLimits,
  type SpawnOptions,
} from "@rollcall/cluster/extension";
import { type EntityOperations, LIMIT_RULES, STORAGE_RULES } from "@rollcall/cluster/internal";
import { checkOptionNames, checkValues, optionRule } from "@rollcall/core";
import type { Placement } from "./shards/placement.js";

/** Optional hooks of entities, besides those of all actors. */
export interface EntityHooks<State = unknown> {
  /**
   * Called when the entity becomes active, after `onStart` and before any call.
   *
   * @param state what `onPassivate` of the entity returned last; undefined the first time, and after a crash
   */
  onActivate?(state: State | undefined): void | Promise<void>;
  /**
   * Called after the last call and before `onStop`: the entity was idle, moves to another node, or its node leaves. The
   * returned state goes to `onActivate` when the entity is called again, on whichever node. If it throws, the
   * entity goes on, and it is called again.
   */
  onPassivate?(): State | Promise<State>;
  /** Called at the time of an alarm of `this.context.storage`, like a call. If it throws, it is called again later. */
  onAlarm?(name: string, attempt?: AlarmAttempt): void | Promise<void>;
  /** Called like a call when the receiver of a `storage.send` has thrown an error. If it throws, it is called again later. */
  onSendFailed?(send: FailedSend): void | Promise<void>;
  /** Finishes the work of an `onSendFailed` that has committed early and has not returned. It is called until it returns. */
  onCompensationInterrupted?(send: FailedSend): void | Promise<void>;
}

/** Options of a type, the same on all nodes. */
export interface EntityTypeOptions {
  /** Assigns keys to nodes. Default `rendezvous()`. */
  readonly placement?: Placement | undefined;
}

/** An actor class for entities, with options. */
export interface EntitySpec<Class extends ActorClass>
  extends Omit<SpawnOptions, "name">,
    EntityTypeOptions,
    OwnershipLimits,
    HostStorageOptions {
  readonly actor: Class;
  /** Time without a call after which an entity is passivated, in milliseconds. Default 120,000. */
  readonly idleMs?: number | undefined;
  /** Time after which the state of a passivated entity is deleted, in milliseconds. Default: it is kept. */
  readonly expireMs?: number | undefined;
  /**
   * Maximum number of entities that run on this node at the same time. Beyond it, one that has been idle for long is
   * passivated for each new one. Default 100,000.
   */
  readonly maxLive?: number | undefined;
  /** Whether `inspect`, and clients of the management that have the token, may read stored values. Default false. */
  readonly exposeValues?: boolean | undefined;
  /** The share of the keys that this node gets, compared with the other nodes. Default 1. */
  readonly capacity?: number | undefined;
  /** Where this node runs, for a placement of your own: letters, digits and `. _ -`. Default: `settings.node.zone`. */
  readonly zone?: string | undefined;
}

/** The entities of one type. */
export interface EntityRefs<Actor extends AnyActor> {
  /**
   * Returns a reference to the entity for a key. The entity starts with its first call, on the node that owns the key,
   * and the reference follows it when it moves.
   *
   * @param key any string of 1 to 1,024 bytes in UTF-8
   * @throws ActorError `INVALID_OPTION`
   */
  get(key: string): ActorRef<Actor>;
  /** The node that owns a key, as this node sees it. Undefined if no node hosts the type. */
  ownerOf(key: string): string | undefined;
  /** Whether the entity runs, or has left a state, stored values or alarms. Asks its owner like a call, and does not start it. */
  has(key: string): Promise<boolean>;
  /**
   * The keys for which {@link has} is true, in no particular order. Starts no entity. A key that exists throughout
   * appears once, even if it moves meanwhile. Fails like a call if an owner does not respond.
   */
  keys(): AsyncIterableIterator<string, undefined>;
}

/** What `host` and `proxy` return. */
export interface EntityType<Actor extends AnyActor> extends EntityRefs<Actor>, EntityOperations {}

const NAME = /^[\w-]{1,64}$/;
export const RULES = Object.freeze({
  ...LIMIT_RULES,
  ...STORAGE_RULES,
  expireMs: optionRule.atLeast(1, "a number of milliseconds"),
  idleMs: optionRule.atLeast(1, "a number of milliseconds"),
  maxLive: optionRule.atLeast(1),
  capacity: optionRule.between(0.001, 1_000),
  mailboxSize: optionRule.atLeast(1),
  reentrant: optionRule.flag,
  exposeValues: optionRule.flag,
  zone: {
    what: "a string of 1 to 64 letters, digits and . _ -",
    holds: (value: unknown) => typeof value === "string" && /^[\w.-]{1,64}$/.test(value),
  },
  placement: {
    what: "a Placement, such as rendezvous(), with a name of letters, digits, _ and -",
    holds: (value: unknown) => {
      const { choose, name } = Object(value) as Record<string, unknown>;
      return typeof choose === "function" && typeof name === "string" && NAME.test(name);
    },
  },
});

/** `proxy` accepts them too, so that it can be given the options of `host`. */
export const SPEC_NAMES: readonly string[] = [...Object.keys(RULES), "actor"];

/** @throws ActorError `INVALID_OPTION` */
export function checkSpec(spec: EntitySpec<ActorClass>): void {
  checkOptionNames("entities().host", spec, SPEC_NAMES, invalid);
  const { actor: _, ...options } = spec;
  checkValues(options, RULES, (name, what, shown) => invalid(`${name} is ${shown}; it has to be ${what}.`));
}

/** @throws ActorError `INVALID_OPTION` */
export function checkType(type: string, placement: Placement | undefined): void {
  if (typeof type !== "string" || !NAME.test(type)) {
    throw invalid(`${JSON.stringify(type)} is not a valid type: use 1 to 64 letters, digits, _ and -.`);
  }
  checkValues({ placement }, RULES, (name, what, shown) => invalid(`${name} is ${shown}; it has to be ${what}.`));
}

function invalid(message: string): ActorError {
  return new ActorError("INVALID_OPTION", message);
}
