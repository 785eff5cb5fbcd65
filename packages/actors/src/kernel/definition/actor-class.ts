import type { AnyActor, MethodsOf } from "./distributed-actor.js";
import type { AnyActorRef } from "./reference.js";

/** A class of actors that can be spawned. */
export type ActorClass = new (...args: never[]) => AnyActor;

/**
 * A class that describes actors to their callers. It may be abstract, so that a caller needs none of the actor's code.
 * A method that returns a stream cannot be abstract: write it as an empty generator, `async *lines() {}`.
 */
export type ActorContract = abstract new (...args: never[]) => AnyActor;

/** The parameters of the class's constructor. */
export type ArgumentsOf<Class> = Class extends new (...args: infer Args) => unknown ? Args : never;

/** Options for `spawn`. */
export interface SpawnOptions {
  /**
   * Letters, digits and `_ - . : $`. Default: the name of the class and a number.
   *
   * A name has up to 256 characters, and has to be unique on its node. It cannot begin with `$entity.`, `$singleton.` or
   * `$shard.`, because calls to entities and singletons go to such names.
   */
  readonly name?: string | undefined;
  /**
   * Whether the actor handles a call while earlier ones await something. Default `false`.
   *
   * A class can change this default with the field `static reentrant`.
   */
  readonly reentrant?: boolean | undefined;
  /**
   * Maximum number of calls that wait for the actor. Default `settings.actors.mailboxSize`.
   *
   * Running calls and cancelled calls do not count.
   */
  readonly mailboxSize?: number | undefined;
}

/** An actor class with options. */
export interface ActorSpec<Class extends ActorClass> extends SpawnOptions {
  readonly actor: Class;
}

/** An actor class whose distributed methods exist, are public, and can be called from other nodes. */
export type Sound<Class extends ActorContract> = [MissingOwn<InstanceType<Class>>] extends [never]
  ? [Local<InstanceType<Class>>] extends [never]
    ? Class
    : { readonly "takes or gives what cannot be sent to another node": Local<InstanceType<Class>> }
  : { readonly "not a public method of the class": Missing<InstanceType<Class>> };

/** Names that are marked as distributed but are no public methods of the actor. */
type Missing<Actor> = {
  [Name in MethodsOf<Actor>]: Name extends keyof Actor ? (Actor[Name] extends Method ? never : Name) : Name;
}[MethodsOf<Actor>];

/** The compiler falls back to `AnyActor` if a class does not fit for another reason. Its error should name only that. */
type MissingOwn<Actor> = AnyActor extends Actor ? never : Missing<Actor>;

/** Distributed methods with parameters or results that cannot be sent to another node. */
type Local<Actor> = {
  [Name in MethodsOf<Actor> & keyof Actor]: Actor[Name] extends (...args: infer Args) => infer Result
    ? [UnsendableIn<Args> | UnsendableIn<Result extends AsyncGenerator<infer Item> ? Item : Awaited<Result>>] extends [
        never,
      ]
      ? never
      : Name
    : never;
}[MethodsOf<Actor> & keyof Actor];

type Method = (...args: never[]) => unknown;

/** Types that cannot be sent to another node. */
type Unsendable =
  | symbol
  | Method
  | PromiseLike<unknown>
  | AbortSignal
  | AbortController
  | WeakMap<WeakKey, unknown>
  | WeakSet<WeakKey>
  | WeakRef<WeakKey>
  | { next(...args: never[]): unknown; [Symbol.iterator](): unknown }
  | { next(...args: never[]): unknown; [Symbol.asyncIterator](): unknown };

/** Types that can be sent as a whole, and are not searched. A brand on a primitive exists only for the compiler. */
type Whole = string | number | bigint | boolean | AnyActorRef | Date | RegExp | Error | ArrayBuffer | ArrayBufferView;

/**
 * The parts of a type that cannot be sent, or `never`. Stops at a depth of four, because types can be recursive.
 * Functions in an object are ignored: they may be methods of a class, which are left out when an object is sent. So are
 * fields whose key is a symbol, such as a brand.
 */
type UnsendableIn<T, Depth extends 1[] = []> = 0 extends 1 & T
  ? never
  : Depth["length"] extends 4
    ? never
    : T extends Unsendable
      ? T
      : T extends Whole
        ? never
        : T extends ReadonlyMap<infer Key, infer Value>
          ? UnsendableIn<Key | Value, [...Depth, 1]>
          : T extends ReadonlySet<infer Item> | readonly (infer Item)[]
            ? UnsendableIn<Item, [...Depth, 1]>
            : T extends object
              ? {
                  [Key in keyof T]-?: Key extends symbol
                    ? never
                    : T[Key] extends Method
                      ? never
                      : UnsendableIn<T[Key], [...Depth, 1]>;
                }[keyof T]
              : never;
