import type { ActorSystem, AnyActor, ArgumentsOf, Sound } from "@rollcall/cluster/extension";
import type { EntitySpec, EntityType, EntityTypeOptions } from "./entity-options.js";
import { NodeEntities } from "./node-entities.js";

/** The arguments of an entity's constructor after the key. */
export type FurtherArguments<Class> = ArgumentsOf<Class> extends [key: string, ...rest: infer Rest] ? Rest : [];

/** An actor class whose constructor takes the key first, or nothing. */
export type EntityClass = new (key: string, ...args: never[]) => AnyActor;

/** Actors that exist once in the cluster for each key. */
export interface Entities {
  /**
   * Lets this node own entities of a type, as long as it is up.
   *
   * @param type the same on all nodes: letters, digits, `_` and `-`
   * @param actor an actor class with options
   * @param args the arguments of its constructor after the key
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION`, `NAME_TAKEN` if the node hosts the type already, or `SHUT_DOWN`
   */
  host<Class extends EntityClass>(
    type: string,
    actor: EntitySpec<Class & Sound<Class>>,
    ...args: FurtherArguments<Class>
  ): EntityType<InstanceType<Class>>;
  // TypeScript 5 and 6 cannot infer the class from this union if the options have a derived type.
  /**
   * Lets this node own entities of a type, as long as it is up.
   *
   * @param type the same on all nodes: letters, digits, `_` and `-`
   * @param actor an actor class, which may have the hooks of `EntityHooks`; or a class with options
   * @param args the arguments of its constructor after the key
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION`, `NAME_TAKEN` if the node hosts the type already, or `SHUT_DOWN`
   */
  host<Class extends EntityClass>(
    type: string,
    actor: (Class & Sound<Class>) | EntitySpec<Class & Sound<Class>>,
    ...args: FurtherArguments<Class>
  ): EntityType<InstanceType<Class>>;
  /** Calls entities of a type that other nodes host. @throws ActorError `INVALID_ACTOR` or `INVALID_OPTION` */
  proxy<Class extends EntityClass>(
    type: string,
    actor: Class & Sound<Class>,
    options?: EntityTypeOptions,
  ): EntityType<InstanceType<Class>>;
  /**
   * This node no longer hosts the type, and may host it again later. Its entities are passivated, and their states go to
   * the next owners. Resolves then. References keep working.
   */
  stop(type: string): Promise<void>;
}

/** The entities of a system: `entities(system).host("room", Room)`. */
export function entities(system: ActorSystem): Entities {
  return NodeEntities.of(system) as unknown as Entities;
}
