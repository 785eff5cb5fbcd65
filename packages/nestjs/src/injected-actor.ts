import { Inject, type InjectionToken, type Provider, Scope, type Type } from "@nestjs/common";
import { ModuleRef } from "@nestjs/core";
import { type ActorClass, ActorError, type DistributedActor } from "@rollcall/cluster/actors";
import { describeValue } from "@rollcall/core/internal";

/** Whether a process runs actors that it provides, and with which store. */
export interface HostOption {
  /** With false, this process only calls them, and needs none of their dependencies. Default true. */
  readonly host?: boolean | undefined;
  /** The token of a provider that is the `store`, such as one whose factory injects a pool. Replaces `store`. */
  readonly storeToken?: InjectionToken | undefined;
}

/** An actor class whose methods the compiler has checked where the program provided it. */
export type CheckedClass = new (...args: unknown[]) => DistributedActor;

/** The functions of reflect-metadata, which Nest loads. */
const metadata = Reflect as unknown as {
  getMetadataKeys(target: object): unknown[];
  getMetadata(key: unknown, target: object): unknown;
  defineMetadata(key: unknown, value: unknown, target: object): void;
};

/** What Nest has injected into the stand-in of an actor class. The fields besides this one are injected properties. */
const ARGUMENTS = Symbol("arguments");
interface Dependencies {
  readonly [ARGUMENTS]: readonly unknown[];
}

/**
 * An actor class whose constructor takes providers. Nest creates a provider once and asynchronously; Rollcall creates
 * actors at any time and synchronously. So Nest injects into a stand-in with the same metadata, and each actor gets what
 * the stand-in got. Visibility, `@Optional()`, `forwardRef()`, overrides and error messages are therefore those of Nest.
 */
export class InjectedActor {
  readonly #actor: ActorClass;
  readonly #ownArguments: number;
  readonly #standIn: Type<Dependencies>;

  /**
   * @param hasKey whether the first argument is the key of an entity
   * @throws ActorError `INVALID_ACTOR`
   */
  constructor(actor: ActorClass, hasKey: boolean) {
    if (typeof actor !== "function") {
      const advice = "If two files import each other, one of them has to use `import type`";
      throw new ActorError("INVALID_ACTOR", `${describeValue(actor)} is not an actor class. ${advice}.`);
    }
    this.#actor = actor;
    this.#ownArguments = hasKey ? 1 : 0;
    this.#standIn = standInFor(actor, hasKey);
  }

  /** Belongs into the module that provides the actor. */
  get provider(): Provider {
    return this.#standIn;
  }

  /**
   * A subclass that takes no providers. Available when Nest has created all providers.
   *
   * @throws ActorError `INVALID_ACTOR` if a dependency is request-scoped
   */
  bind(module: ModuleRef): CheckedClass {
    const { name } = this.#actor;
    if (module.introspect(this.#standIn).scope === Scope.REQUEST) {
      const why = `${name} depends on a request-scoped provider, directly or through another one`;
      throw new ActorError("INVALID_ACTOR", `${why}. An actor outlives requests: pass their data as arguments.`);
    }
    const { [ARGUMENTS]: all, ...properties } = module.get(this.#standIn);
    const own = this.#ownArguments;
    const providers = all.slice(own);
    class Bound extends (this.#actor as CheckedClass) {
      constructor(...args: unknown[]) {
        super(...args.slice(0, own), ...providers);
        Object.assign(this, properties);
      }
    }
    return Object.defineProperty(Bound, "name", { value: name });
  }
}

function standInFor(actor: ActorClass, hasKey: boolean): Type<Dependencies> {
  class StandIn implements Dependencies {
    readonly [ARGUMENTS]: readonly unknown[];
    constructor(...args: unknown[]) {
      this[ARGUMENTS] = args;
    }
  }
  Object.defineProperty(StandIn, "name", { value: actor.name });
  for (const key of metadata.getMetadataKeys(actor)) {
    const value = metadata.getMetadata(key, actor);
    // Nest writes into the list of parameter types.
    metadata.defineMetadata(key, Array.isArray(value) ? [...value] : value, StandIn);
  }
  // Each actor is an instance of its own, whatever scope its class declares.
  metadata.defineMetadata("scope:options", undefined, StandIn);

  const types = metadata.getMetadata("design:paramtypes", actor) as readonly unknown[] | undefined;
  const declared = (metadata.getMetadata("self:paramtypes", actor) ?? []) as readonly { index: number }[];
  if (types === undefined && declared.length === 0 && actor.length > (hasKey ? 1 : 0)) {
    throw new ActorError("INVALID_ACTOR", `${actor.name} takes providers, so it needs @Injectable().`);
  }
  if (!hasKey) return StandIn;
  // The compiler records `Object` for a type that it cannot name, such as an imported alias of `string`.
  const first = types?.[0] ?? String;
  if ((first !== String && first !== Object) || declared.some(({ index }) => index === 0)) {
    const advice = "Declare it as a string, before the providers";
    throw new ActorError("INVALID_ACTOR", `The first parameter of ${actor.name} is the key of the entity. ${advice}.`);
  }
  // Any provider that all modules have fills the place of the key.
  Inject(ModuleRef)(StandIn, undefined, 0);
  return StandIn;
}
