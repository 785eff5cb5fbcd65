import type { ActorClass, ActorServices } from "@rollcall/cluster/extension";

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
   * returned state goes to `onActivate` when the entity is called again, on whichever node.
   */
  onPassivate?(): State | Promise<State>;
}

/** Where the states of passivated entities are. */
export interface EntityStates {
  /** The state that an entity left, if any. Keeps it until {@link activated}. */
  stateOf(name: string): unknown;
  activated(name: string): void;
  passivated(name: string, state: unknown): void;
  /** An entity could not start. */
  failed(name: string, error: unknown): void;
}

interface Hooks extends EntityHooks {
  readonly context: { readonly id: { readonly name: string } };
  onStart?(): unknown;
  onStop?(): unknown;
}

const HOOKS = ["onStart", "onActivate", "onPassivate", "onStop"] as const;

/** Derives a class that also calls the hooks of entities. Entities without hooks do not pay for them. */
export function entityClass(
  actor: ActorClass,
  states: EntityStates,
  turns: ActorServices["node"]["turns"],
): ActorClass {
  const Base = actor as unknown as new (...args: unknown[]) => Hooks;
  const prototype = Base.prototype as Partial<Hooks>;
  const active = new WeakSet<object>();
  /** The hooks of entities that have any of them as a field, which hides the methods of a derived class. */
  const fields = new WeakMap<object, Record<"onStart" | "onStop", Hooks["onStart"]>>();

  async function onStart(this: Hooks): Promise<void> {
    const { name } = this.context.id;
    // Thousands of entities start or stop together when shards move.
    if (!turns.tryStep()) await turns.step();
    try {
      await (fields.get(this) ?? prototype).onStart?.call(this);
      await this.onActivate?.(states.stateOf(name));
    } catch (error) {
      states.failed(name, error);
      throw error;
    }
    states.activated(name);
    active.add(this);
  }

  async function onStop(this: Hooks): Promise<void> {
    if (!turns.tryStep()) await turns.step();
    try {
      // An entity that failed to start leaves the state that it was to receive.
      if (active.has(this)) states.passivated(this.context.id.name, await this.onPassivate?.());
    } finally {
      await (fields.get(this) ?? prototype).onStop?.call(this);
    }
  }

  class Entity extends Base {
    constructor(...args: unknown[]) {
      super(...args);
      if (!HOOKS.some((name) => Object.hasOwn(this, name))) return;
      const hook = (name: "onStart" | "onStop") => (Object.hasOwn(this, name) ? this : prototype)[name];
      fields.set(this, { onStart: hook("onStart"), onStop: hook("onStop") });
      Object.assign(this, { onStart, onStop });
    }
  }
  if (HOOKS.some((hook) => prototype[hook] !== undefined)) Object.assign(Entity.prototype, { onStart, onStop });
  Object.defineProperty(Entity, "name", { value: actor.name });
  return Entity as unknown as ActorClass;
}
