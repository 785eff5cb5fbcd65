import type { Clock } from "@rollcall/core";
import { ActorError } from "../errors/actor-error.js";
import type { ActorStorage } from "./actor-storage.js";
import type { DurableStorage } from "./durable-storage.js";
import type { ActorId, AnyActorRef } from "./reference.js";

// Registered symbols, because two copies of this package may be installed.
/** The context of an actor. */
export const CONTEXT: unique symbol = Symbol.for("@rollcall/cluster.actorContext") as never;
/** The names given to `DistributedActor.with`, on the class. */
export const NAMES: unique symbol = Symbol.for("@rollcall/cluster.actorMethods") as never;
/** Those of the names that are queries. */
export const QUERIES: unique symbol = Symbol.for("@rollcall/cluster.actorQueries") as never;

declare const METHODS: unique symbol;

/**
 * Base class of actors. An actor has a mailbox and handles one call at a time; other nodes can call its distributed
 * methods. The type parameter names these methods. Mark each one with `@distributed()`, or list them with {@link
 * DistributedActor.with}.
 */
export abstract class DistributedActor<Methods extends string = never> {
  declare readonly [METHODS]?: Methods;
  /** @internal */
  [CONTEXT]: KeyedActorContext | undefined = undefined;

  /**
   * Creates a base class with these distributed methods, for programs without decorators.
   *
   *     class Greeter extends DistributedActor.with("greet") { … }
   *
   * On a subclass, it adds methods to those of that class:
   *
   *     class Lamp extends Device.with("dim") { … }
   *
   * The methods in `queries` are distributed, too. A query only reads, and waits for no running method:
   *
   *     class Show extends DistributedActor.with("hold", { queries: ["status"] }) { … }
   *
   * A subclass keeps the constructor and the static fields of its base. If it has its own `static parameters`, it has
   * to include those of its base: `{ ...Device.parameters, dim: […] }`.
   */
  static with<Names extends string = never, Base = unknown, Cast = unknown>(
    this: Base,
    ...names: (Names | { readonly queries: readonly Names[] })[]
  ): WithMethods<Base, Names> & Cast {
    // `Cast` is inferred from a cast of the result. Without it, casts to a constructor that lacks `with` would not compile.
    // biome-ignore lint/complexity/noThisInStatic: it is the subclass, or no class if the function was passed on
    const receiver = Object(this);
    const base: typeof DistributedActor = receiver.prototype instanceof DistributedActor ? receiver : DistributedActor;
    const inherited = (key: symbol): readonly unknown[] => Reflect.get(base, key) ?? [];
    const methods = names.flatMap<unknown>((each) => queriesIn(each) ?? [each]);
    const queries = names.flatMap((each) => queriesIn(each) ?? []);
    abstract class NamedActor extends base<Names> {
      static readonly [NAMES] = Object.freeze([...inherited(NAMES), ...methods]);
      static readonly [QUERIES] = Object.freeze([...inherited(QUERIES), ...queries]);
    }
    return NamedActor as unknown as WithMethods<Base, Names> & Cast;
  }

  /**
   * The actor's id and reference, the node's clock, and functions to watch other actors and to stop.
   *
   * @throws ActorError `INVALID_ACTOR` in the constructor, and in an object that was not spawned
   */
  protected get context(): KeyedActorContext {
    const context = this[CONTEXT];
    if (context !== undefined) return context;
    const when = "It is available from onStart on, in an actor that spawn or host has created";
    const inTests = "In a test, do not use new: host the class in a SimulatedCluster of @rollcall/testkit";
    const message = `${this.constructor.name} has no context. ${when}. ${inTests}.`;
    throw new ActorError("INVALID_ACTOR", message);
  }

  /** Called when the actor starts. Calls wait until this hook has finished. If the hook throws, the actor stops. */
  protected onStart?(): void | Promise<void>;
  /** Called when the actor stops, after its current call has ended. No other hook follows. */
  protected onStop?(): void | Promise<void>;
  /**
   * Called in an entity or a singleton with a store when a method or an alarm has thrown, and a write of it was undone or
   * refused. An undo restores no field, so reset or reload here each field that copies stored data. `host` refuses a
   * class that has a changing field and lacks this hook. Leave the hook empty if no field is a copy.
   *
   * Calls, queries and the stop hooks wait until the hook has finished. The instance restarts from the store if the hook
   * throws or outlasts `hookTimeoutMs`, or if other code writes while the hook awaits.
   */
  protected onWritesUndone?(): void | Promise<void>;
  /** Called when an actor that this actor watches terminates. The hook waits in the mailbox like a call. */
  protected terminated?(termination: ActorTermination): void | Promise<void>;
}

/** Undefined for anything but `{ queries: […] }`. The table of methods reports what is neither that nor a name. */
function queriesIn(argument: unknown): readonly unknown[] | undefined {
  const { queries, ...others } = Object(argument);
  return Array.isArray(queries) && Object.keys(others).length === 0 ? queries : undefined;
}

/** The result of `with`. It names only public types, so that the compiler can write it into declarations. */
type WithMethods<Base, Names extends string> =
  IsSubclass<Base> extends true
    ? // biome-ignore lint/suspicious/noExplicitAny: only with any[] does the compiler keep the parameters of the base
      Base & (abstract new (...args: any[]) => { readonly "~distributed"?: Record<Names, true> })
    : (abstract new () => DistributedActor<Names>) & Pick<typeof DistributedActor, "with">;

/** The last case is for a class with a protected constructor. */
type IsSubclass<Base> = Base extends abstract new (
  ...args: never[]
) => infer Actor
  ? AnyActor extends Actor
    ? false
    : true
  : Base extends { readonly prototype: AnyActor }
    ? true
    : false;

/** Any actor. */
export type AnyActor = DistributedActor<string>;

/** The names of the distributed methods of an actor. */
export type MethodsOf<Actor> = Actor extends {
  readonly [METHODS]?: infer Names;
  readonly "~distributed"?: infer Added;
}
  ? (Names & string) | (keyof NonNullable<Added> & string)
  : never;

/**
 * A reference to an actor on any node. The reference has the actor's distributed methods. Each method returns a
 * promise, except that a generator returns an iterator of its values. You can send a reference in calls and messages.
 * `actorId` returns the id of the actor.
 *
 * While the actor's node is unreachable, calls wait. They fail with `CONGESTED` if too much waits to be sent, and with
 * `NODE_DOWN` when the node is downed. Calls to a singleton or an entity that were never written to a connection wait
 * for the next owner instead. If a connection breaks, the nodes resend what was lost, and each call is still handled
 * once.
 *
 * A generator runs in the context of its call, and its stream counts as up to two calls in flight. It waits in `yield`
 * while about 256 kB of values are unread. A `break` waits at most 100 ms for the generator's `finally`.
 *
 * When an actor stops, its streams end after the last call, and before `onPassivate` and `onStop`. The reader gets
 * `ACTOR_STOPPED`, unless the generator throws an error of its own. If a generator ignores its signal, the node logs a
 * warning after 2 s, and stops the actor anyway.
 *
 * @typeParam _Hint has no effect on the reference. The compiler prints it when a method is missing
 */
export type ActorRef<Actor extends AnyActor = AnyActor, _Hint = MethodHint> = AnyActorRef & {
  readonly [Name in MethodsOf<Actor> & keyof Actor]: Remotely<Actor[Name]>;
};

/** Functions that return a reference pass this to `ActorRef`, because the compiler prints only the arguments that are written. */
export type MethodHint = "to call a method, name it in DistributedActor.with(…)";

type Remotely<Method> = Method extends (...args: infer Args) => infer Result
  ? (...args: Args) => Outcome<Result>
  : never;

/** Neither `never` nor `any` is a generator. */
type Outcome<Result> = [0 extends 1 & Result ? never : Result] extends [never]
  ? Promise<Awaited<Result>>
  : [Result] extends [AsyncGenerator<infer Item>]
    ? AsyncIterableIterator<Item, undefined>
    : Promise<Awaited<Result>>;

/** The functions of `this.context`. */
export interface ActorContext {
  readonly id: ActorId;
  /**
   * This signal aborts when the caller of the current method gives up: the caller's own signal has aborted, or the
   * caller's node is gone. In a generator, the signal also aborts when the reader leaves its loop or the actor stops.
   * In a reentrant actor with a store, it also aborts when the instance restarts, because the call can only fail then.
   * It is the signal of the call or the stream to which the running code belongs, also after an `await`.
   *
   * A timeout does not abort the signal. If an abort listener throws, the node logs the error, as it does for the
   * signal of a task or a worker. An error in a listener of a signal from `AbortSignal.any` ends the process.
   */
  readonly signal: AbortSignal;
  /**
   * The fencing token of a singleton or an entity. The token is a whole number that is higher than the token of every
   * earlier owner, even after the whole cluster has restarted.
   *
   * Store the token in the same atomic step that loads the state. From then on, your database can reject the writes of
   * an earlier owner. If you store the token only when you write, you lose the writes that the earlier owner makes
   * after your load.
   *
   * The token has about 16 digits, and stays the same for one instance, or for one run of a job. Tokens of different
   * keys have no order. If both sides of a partition have continued, an entity that stops after a rejected write
   * restarts with a new token. A job gets a new token after a member has crashed or a run has failed.
   *
   * A node asks the registry when it begins to host, and after a member went down. While the registry is down, a new
   * owner waits up to 2 s, and then takes the last number from other hosts. So it lacks a token only after a crash, or
   * if no other node hosts the name.
   *
   * @throws ActorError `NO_FENCE` in other actors, without `settings.lease`, and while the registry does not respond
   * after members went down
   */
  readonly fence: number;
  /** A reference to this actor: `this.context.ref<Greeter>()`. */
  ref<Self extends AnyActor>(): ActorRef<Self>;
  /** Calls this actor's `terminated` hook when the given actor terminates. The watch ends when this actor stops. */
  watchTermination(actor: AnyActorRef): Watch;
  /**
   * Stops the actor after its current call. The promise resolves when the actor has stopped, so do not await it in a
   * method of the actor.
   */
  stop(): Promise<void>;
}

/**
 * The time and the storage of `this.context`. The time comes from the node's clock, which is virtual in
 * `@rollcall/testkit` and real elsewhere.
 */
export interface TimedActorContext extends ActorContext {
  /**
   * The node's clock, for durations and timers. A timer runs outside the mailbox. Cancel your timers in `onStop`.
   *
   * If a callback throws or rejects, the node logs the error with the actor's key, and the actor continues. The
   * callback's writes up to the error stay.
   */
  readonly clock: Clock;
  /** Milliseconds since 1970, like `Date.now()`. */
  now(): number;
  /** For singletons and entities: values and alarms that outlive the instance. @throws ActorError `INVALID_ACTOR` for others */
  readonly storage: ActorStorage;
}

/** `this.context`. */
export interface KeyedActorContext extends TimedActorContext {
  /** The key of this entity or worker. @throws ActorError `INVALID_ACTOR` for other actors */
  readonly key: string;
  /** For singletons and entities: what outlives the instance. @throws ActorError `INVALID_ACTOR` for other actors */
  readonly storage: DurableStorage;
  /**
   * A reference to an entity of a type that this node hosts or has a proxy for: `this.context.entity(Wallet, "ada")`.
   * If two classes use each other, import only the type, and pass its name: `this.context.entity<Wallet>("wallet", "ada")`.
   *
   * @throws ActorError `INVALID_OPTION` if the node knows no such type, or has several types with that class
   */
  entity<Actor extends AnyActor>(
    type: string | (abstract new (...args: never[]) => Actor),
    key: string,
  ): ActorRef<Actor>;
}

/** Why an actor terminated. */
export type TerminationReason = "stopped" | "node-down" | "unknown";

/** What the watcher of an actor receives when the actor terminates. */
export interface ActorTermination {
  readonly id: ActorId;
  /**
   * `stopped`: the actor stopped, or its node left gracefully. `node-down`: its node is down. `unknown`: there was no
   * such actor when the watch began.
   */
  readonly reason: TerminationReason;
}

/**
 * A watch. Ends when it fires, or with `unwatch()`, which can be called more than once.
 *
 * A watch causes no traffic while nothing happens. A notification that a broken connection loses is sent again.
 */
export interface Watch extends Disposable {
  unwatch(): void;
}
