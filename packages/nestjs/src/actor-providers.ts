import { Inject, type Provider } from "@nestjs/common";
import { ModuleRef } from "@nestjs/core";
import { ClusterSystem } from "@rollcall/cluster";
import type { ActorClass, ActorRef, AnyActor, SingletonOptions, Sound, SpawnOptions } from "@rollcall/cluster/actors";
import { type CheckedClass, type HostOption, InjectedActor } from "./injected-actor.js";
import { Lifecycle } from "./lifecycle.js";

/** Creates actors of one class on this node, with their providers. */
export interface Actors<Actor extends AnyActor> {
  /**
   * Available from `onModuleInit` on.
   *
   * @throws ActorError as `system.spawn`
   */
  spawn(options?: SpawnOptions): ActorRef<Actor>;
}

/** The token of what {@link provideActors} provides, for `exports` and `overrideProvider`. */
export function actorsToken(name: string): string {
  return `RollcallActors(${name})`;
}

/** Injects the {@link Actors} of that name. */
export function InjectActors(name: string): PropertyDecorator & ParameterDecorator {
  return Inject(actorsToken(name));
}

/**
 * Providers for spawning actors whose constructor takes providers. Spread them into the `providers` of a module.
 *
 * @param name for {@link InjectActors}
 * @throws ActorError `INVALID_ACTOR`
 */
export function provideActors<Class extends ActorClass>(name: string, actor: Class & Sound<Class>): Provider[] {
  const injected = new InjectedActor(actor, false);
  const useFactory = (system: ClusterSystem, lifecycle: Lifecycle, module: ModuleRef): Actors<AnyActor> => {
    let bound: CheckedClass | undefined;
    const bind = () => {
      bound ??= injected.bind(module);
      return bound;
    };
    // Reports a request-scoped dependency at the start, and not at the first call.
    lifecycle.whenInitialized(name, bind);
    return { spawn: (options) => system.spawn({ ...options, actor: bind() }) };
  };
  return [injected.provider, { provide: actorsToken(name), inject: [ClusterSystem, Lifecycle, ModuleRef], useFactory }];
}

/** The token of what {@link provideSingleton} provides, for `exports` and `overrideProvider`. */
export function singletonToken(name: string): string {
  return `RollcallSingleton(${name})`;
}

/** Injects the reference to a singleton, an `ActorRef`. */
export function InjectSingleton(name: string): PropertyDecorator & ParameterDecorator {
  return Inject(singletonToken(name));
}

/**
 * Providers for a singleton whose constructor takes providers. Spread them into the `providers` of a module. The node
 * hosts it when every `onModuleInit` has finished.
 *
 * @param actor an actor class with options
 * @throws ActorError `INVALID_ACTOR`
 */
export function provideSingleton<Class extends ActorClass>(
  name: string,
  actor: SingletonOptions<Class & Sound<Class>> & HostOption,
): Provider[];
// TypeScript 5 and 6 cannot infer the class from this union if the options have a derived type.
/**
 * Providers for a singleton whose constructor takes providers. Spread them into the `providers` of a module. The node
 * hosts it when every `onModuleInit` has finished.
 *
 * @param actor a class, or a class with the options of `system.singleton.host`
 * @throws ActorError `INVALID_ACTOR`
 */
export function provideSingleton<Class extends ActorClass>(
  name: string,
  actor: (Class & Sound<Class>) | (SingletonOptions<Class & Sound<Class>> & HostOption),
): Provider[];
export function provideSingleton<Class extends ActorClass>(
  name: string,
  actor: (Class & Sound<Class>) | (SingletonOptions<Class & Sound<Class>> & HostOption),
): Provider[] {
  const given: SingletonOptions<ActorClass> & HostOption = typeof actor === "object" ? actor : { actor };
  const { host = true, storeToken, ...spec } = given;
  const injected = host ? new InjectedActor(spec.actor, false) : undefined;
  const useFactory = (system: ClusterSystem, lifecycle: Lifecycle, module: ModuleRef, store = spec.store) => {
    if (injected !== undefined) {
      lifecycle.whenInitialized(name, () =>
        system.singleton.host(name, { ...spec, store, actor: injected.bind(module) }),
      );
    }
    return system.singleton.proxy(name, spec.actor as CheckedClass);
  };
  const inject = [ClusterSystem, Lifecycle, ModuleRef, ...(host && storeToken ? [storeToken] : [])];
  const reference = { provide: singletonToken(name), inject, useFactory };
  return injected === undefined ? [reference] : [injected.provider, reference];
}
