import type { ActorClass } from "../../definition/actor-class.js";

/** Optional hooks of singletons, besides those of all actors. */
export interface SingletonHooks<State = unknown> {
  /**
   * Called when the instance becomes active, after `onStart` and before any call.
   *
   * @param state what `onPassivate` of the previous instance returned; undefined at first, and after a crash
   */
  onActivate?(state: State | undefined): void | Promise<void>;
  /**
   * Called after the last call and before `onStop`. The next instance starts after that, and receives the returned
   * state. The state must be something that can be sent.
   */
  onPassivate?(): State | Promise<State>;
}

/** Derives a class that also calls the singleton hooks. `onPassivated` is only called if `onPassivate` succeeded. */
export function hostedActor(
  actor: ActorClass,
  state: unknown,
  onActivated: () => void,
  onPassivated: (state: unknown) => void,
): ActorClass {
  const Base = actor as unknown as new (
    ...args: unknown[]
  ) => SingletonHooks & { onStart?(): unknown; onStop?(): unknown };
  class Hosted extends Base {
    constructor(...args: unknown[]) {
      super(...args);
      // Not methods of this class: hooks that the program wrote as fields would hide them.
      const { onStart, onStop } = this;
      let isActive = false;
      this.onStart = async () => {
        await onStart?.call(this);
        await this.onActivate?.(state);
        isActive = true;
        onActivated();
      };
      this.onStop = async () => {
        try {
          if (isActive) onPassivated(await this.onPassivate?.());
        } finally {
          await onStop?.call(this);
        }
      };
    }
  }
  Object.defineProperty(Hosted, "name", { value: actor.name });
  return Hosted as unknown as ActorClass;
}
