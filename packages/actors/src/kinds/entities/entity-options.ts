import { checkOptionNames, checkValues, optionRule } from "@rollcall/core/internal";
import {
  type ActorClass,
  ActorError,
  type ActorRef,
  type AlarmAttempt,
  type AnyActor,
  type FailedSend,
  type HostStorageOptions,
  type MethodHint,
  type SpawnOptions,
} from "../../kernel/index.js";
import {
  type EntityOperations,
  LIMIT_RULES,
  type OwnershipLimits,
  type SendOperations,
  STORAGE_RULES,
} from "../../sharding/index.js";
import type { Placement } from "./shards/placement.js";

/** The optional hooks of an entity. An entity can also have the hooks of an ordinary actor. */
export interface EntityHooks<State = unknown> {
  /**
   * Called when the entity becomes active, after `onStart` and before any call.
   *
   * If this hook or `onStart` throws, the waiting calls fail with that error, and a call tries again one second later.
   * The calls fail with `ACTOR_STOPPED` if the hook calls `context.stop()`, and with `TIMED_OUT` after `hookTimeoutMs`.
   * They fail with `UNDECODABLE` if a class of the state is missing in `settings.actors.types`. If the constructor
   * throws, the next call tries again at once. The state is kept in all these cases.
   *
   * @param state the value that `onPassivate` last returned for this key. It is undefined at the first activation, and
   * after a crash of the owner
   */
  onActivate?(state: State | undefined): void | Promise<void>;
  /**
   * Called when the entity is about to stop because it is idle, its key moves, or its node leaves. The hook runs after
   * the last call and before `onStop`.
   *
   * The next instance gets the returned state in `onActivate`, even on another node. If the hook throws, the entity
   * keeps running, and the node calls the hook again later.
   *
   * Release resources in `onStop`, which runs once. An actor that stops itself, or whose node was downed, gets only
   * one attempt. Without this hook, an idle entity takes no memory.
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
   * Called if `onSendFailed` was interrupted after a part of its writes had been committed. Finish the compensation
   * here. The node repeats this hook until the hook returns without an error.
   */
  onCompensationInterrupted?(send: FailedSend): void | Promise<void>;
}

/** The options of a type that must be the same on all nodes. */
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
  /**
   * Time without a call after which an entity is passivated, in milliseconds. The stop can take half as long again,
   * because the node spreads the stops of many entities. Default 120,000.
   */
  readonly idleMs?: number | undefined;
  /**
   * Time after which the state of a passivated entity is deleted, in milliseconds. Default: it is kept.
   *
   * A move does not restart this time. To delete stored values, use an alarm.
   */
  readonly expireMs?: number | undefined;
  /**
   * The maximum number of entities that run on this node at the same time. At the limit, the node passivates an idle
   * entity for each entity that it starts. Default 100,000. Types with neither a store nor this option also share 1/8
   * of the heap limit, at about 1 kB for each entity.
   *
   * If all entities are busy, more of them run until some are idle.
   */
  readonly maxLive?: number | undefined;
  /**
   * Whether operators may read stored values, through `inspect` or with the token of the management server. Default
   * false.
   */
  readonly exposeValues?: boolean | undefined;
  /**
   * The weight of this node. A node with the capacity 2 gets twice as many keys as a node with 1. Default 1.
   *
   * The range is 0.001 to 1,000.
   */
  readonly capacity?: number | undefined;
  /**
   * How long this node waits as a spare if the other hosts have another `settings.node.version`, in milliseconds. The
   * node then takes the share that `capacity` gives it. Set it to 0 on a canary. Default 600,000.
   *
   * While two versions own keys, every new host begins as a spare, even a host that an autoscaler adds. A host without
   * a version is never a spare, and makes no other host a spare. If a type has only a few workers, a small share can
   * round down to no worker.
   */
  readonly spareMs?: number | undefined;
  /**
   * The zone of this node, which a custom placement can use: letters, digits and `. _ -`. Default:
   * `settings.node.zone`.
   */
  readonly zone?: string | undefined;
}

/** The entities of one type. */
export interface EntityRefs<Actor extends AnyActor> {
  /**
   * Returns a reference to the entity for a key. The entity starts with its first call, on the node that owns the key,
   * and the reference follows it when it moves.
   *
   * You can send the reference to nodes that host the type or have a proxy for it.
   *
   * @param key any string of 1 to 1,024 bytes in UTF-8
   * @throws ActorError `INVALID_OPTION`
   */
  get(key: string): ActorRef<Actor, MethodHint>;
  /**
   * The node that owns a key, as this node sees it, in the form of `String(system.cluster.self)`. Undefined if no node hosts
   * the type.
   */
  ownerOf(key: string): string | undefined;
  /**
   * Whether the key exists: its entity is running, or the key has a passivated state, stored values or alarms. The
   * method asks the owner of the key, so it can fail like a call. It does not start the entity.
   */
  has(key: string): Promise<boolean>;
  /**
   * Lists the keys for which {@link has} is true, in no particular order, without starting their entities. A key that
   * exists during the whole iteration appears exactly once, even if it moves. If an owner does not respond, the
   * iteration fails like a call.
   */
  keys(): AsyncIterableIterator<string, undefined>;
}

/** What `host` and `proxy` return. */
export interface EntityType<Actor extends AnyActor> extends EntityRefs<Actor>, EntityOperations, SendOperations {}

const NAME = /^[\w-]{1,64}$/;
export const RULES = Object.freeze({
  ...LIMIT_RULES,
  ...STORAGE_RULES,
  expireMs: optionRule.atLeast(1, "a number of milliseconds"),
  idleMs: optionRule.atLeast(1, "a number of milliseconds"),
  maxLive: optionRule.atLeast(1),
  capacity: optionRule.between(0.001, 1_000),
  spareMs: optionRule.between(0, 86_400_000, "a number of milliseconds"),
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

/** The option names of `host`. `proxy` accepts them too, so that both can be given the same options. */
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
