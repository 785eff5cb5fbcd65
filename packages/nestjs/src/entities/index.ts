/**
 * Entities with injected providers. Needs `@rollcall/entities`.
 *
 * @packageDocumentation
 */
import { Inject, type Provider } from "@nestjs/common";
import { ModuleRef } from "@nestjs/core";
import { ClusterSystem } from "@rollcall/cluster";
import type { Sound } from "@rollcall/cluster/actors";
import { type EntityClass, type EntitySpec, entities } from "@rollcall/entities";
import { type CheckedClass, type HostOption, InjectedActor } from "../injected-actor.js";
import { Lifecycle } from "../lifecycle.js";

/** The token of what {@link provideEntities} provides, for `exports` and `overrideProvider`. */
export function entitiesToken(type: string): string {
  return `RollcallEntities(${type})`;
}

/** Injects the `EntityRefs` of a type. */
export function InjectEntities(type: string): PropertyDecorator & ParameterDecorator {
  return Inject(entitiesToken(type));
}

/**
 * Providers for a type of entities. Spread them into the `providers` of one module. The node hosts the type when every
 * `onModuleInit` has finished.
 *
 * @param actor an actor class with options
 * @throws ActorError `INVALID_ACTOR`
 */
export function provideEntities<Class extends EntityClass>(
  type: string,
  actor: EntitySpec<Class & Sound<Class>> & HostOption,
): Provider[];
// TypeScript 5 and 6 cannot infer the class from this union if the options have a derived type.
/**
 * Providers for a type of entities. Spread them into the `providers` of one module. The node hosts the type when every
 * `onModuleInit` has finished.
 *
 * @param actor a class whose constructor takes the key and then providers, or such a class with the options of `host`
 * @throws ActorError `INVALID_ACTOR`
 */
export function provideEntities<Class extends EntityClass>(
  type: string,
  actor: (Class & Sound<Class>) | (EntitySpec<Class & Sound<Class>> & HostOption),
): Provider[];
export function provideEntities<Class extends EntityClass>(
  type: string,
  actor: (Class & Sound<Class>) | (EntitySpec<Class & Sound<Class>> & HostOption),
): Provider[] {
  const given: EntitySpec<EntityClass> & HostOption = typeof actor === "object" ? actor : { actor };
  const { host = true, storeToken, ...spec } = given;
  const injected = host ? new InjectedActor(spec.actor, true) : undefined;
  // The references do not depend on the providers of the entity, so these can inject the references.
  const useFactory = (system: ClusterSystem, lifecycle: Lifecycle, module: ModuleRef, store = spec.store) => {
    if (injected !== undefined) {
      lifecycle.whenInitialized(type, () =>
        entities(system).host(type, { ...spec, store, actor: injected.bind(module) }),
      );
    }
    return entities(system).proxy(type, spec.actor as CheckedClass, { placement: spec.placement });
  };
  const inject = [ClusterSystem, Lifecycle, ModuleRef, ...(host && storeToken ? [storeToken] : [])];
  const references = { provide: entitiesToken(type), inject, useFactory };
  return injected === undefined ? [references] : [injected.provider, references];
}
