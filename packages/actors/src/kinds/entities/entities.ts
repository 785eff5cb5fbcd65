import type { AnyActor, ArgumentsOf, Sound } from "../../kernel/index.js";
import type { EntitySpec, EntityType, EntityTypeOptions } from "./entity-options.js";

/** The arguments of an entity's constructor after the key. */
export type FurtherArguments<Class> = ArgumentsOf<Class> extends [key: string, ...rest: infer Rest] ? Rest : [];

/**
 * An actor class whose constructor takes the key first, or nothing.
 *
 * @typeParam _Hint has no effect. The compiler prints it when a constructor does not fit
 */
export type EntityClass<_Hint = "the key comes first: constructor(key: string, db: Db), and host(type, Class, db)"> =
  new (
    key: string,
    ...args: never[]
  ) => AnyActor;

/** Has the parameters of `EntityClass`. Otherwise the compiler would infer no types for a test double of `proxy`. */
type EntityContract = abstract new (key: string, ...args: never[]) => AnyActor;

/** An entity is an actor that exists once in the whole cluster for each key. */
export interface Entities {
  /**
   * Makes this node a host of an entity type. While the node is up, it owns a share of the type's keys.
   *
   * @param type the name of the type, which must be the same on all nodes: 1 to 64 letters, digits, `_` and `-`
   * @param actor an actor class with options, such as `{ actor: Room, store: true }`
   * @param args the arguments that the constructor gets after the key
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION`, `NAME_TAKEN` if the node hosts the type already, or
   * `SHUT_DOWN`
   */
  host<Class extends EntityClass>(
    type: string,
    actor: EntitySpec<Class & Sound<Class>>,
    ...args: FurtherArguments<Class>
  ): EntityType<InstanceType<Class>>;
  // TypeScript 5 and 6 cannot infer the class from this union if the options have a derived type.
  /**
   * Makes this node a host of an entity type. While the node is up, it owns a share of the type's keys.
   *
   * @param type the name of the type, which must be the same on all nodes: 1 to 64 letters, digits, `_` and `-`
   * @param actor an actor class, or a class with options. The class may have the hooks of `EntityHooks`
   * @param args the arguments that the constructor gets after the key
   * @throws ActorError `INVALID_ACTOR`, `INVALID_OPTION`, `NAME_TAKEN` if the node hosts the type already, or
   * `SHUT_DOWN`
   */
  host<Class extends EntityClass>(
    type: string,
    actor: (Class & Sound<Class>) | EntitySpec<Class & Sound<Class>>,
    ...args: FurtherArguments<Class>
  ): EntityType<InstanceType<Class>>;
  /**
   * Lets this node call the entities of a type without hosting the type.
   *
   * @param actor the hosted class, or an abstract class that it extends: see `ActorContract`
   * @throws ActorError `INVALID_ACTOR` or `INVALID_OPTION`
   */
  proxy<Class extends EntityContract>(
    type: string,
    actor: Class & Sound<Class>,
    options?: EntityTypeOptions,
  ): EntityType<InstanceType<Class>>;
  // Programs that implement or wrap this method need its signature for concrete classes, as the last one.
  /** Lets this node call the entities of a type without hosting the type. */
  proxy<Class extends EntityClass>(
    type: string,
    actor: Class & Sound<Class>,
    options?: EntityTypeOptions,
  ): EntityType<InstanceType<Class>>;
  /**
   * Stops hosting a type on this node. The node passivates its entities of that type, and hands their states to the
   * next owners. The promise resolves when the handover is complete. References keep working, and the node may host the
   * type again later.
   *
   * The next `host` may pass another class. A slow actor gets `hookTimeoutMs` to stop. If no other node hosts the type,
   * this node keeps the states. While a member is silent, the entities keep running here for at most 30 s.
   */
  stop(type: string): Promise<void>;
}
