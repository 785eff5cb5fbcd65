import type { Clock } from "@rollcall/core";
import { DeadlineTimer } from "@rollcall/core/internal";

/** Time after which a hook that still runs is reported, in milliseconds. */
const SLOW_MS = 30_000;

/** The hooks of singletons and entities run within those of their actors. */
export const MOVING_HOOKS: ReadonlyMap<string, string> = new Map([
  ["onStart", "onStart or onActivate"],
  ["onStop", "onPassivate or onStop"],
]);

/** What a singleton or an entity began last, as the program names it. @param isStored whether its type has a store */
export function movingWork(cell: { readonly current: string; readonly storage?: unknown }, isStored: boolean): string {
  const isLoading = isStored && cell.current === "onStart" && cell.storage === undefined;
  return isLoading ? "loading" : (MOVING_HOOKS.get(cell.current) ?? cell.current);
}

/** Finds hooks that do not end. No caller waits for a hook, so no time-out would name it. */
export class SlowHooks<Actor> {
  readonly #clock: Clock;
  /** When to report each actor, earliest first. */
  readonly #running = new Map<Actor, number>();
  readonly #timer: DeadlineTimer;
  readonly #afterMs: number;

  /** @param onSlow is called once for each run of a hook */
  constructor(clock: Clock, onSlow: (actor: Actor, afterMs: number) => void, afterMs = SLOW_MS) {
    this.#afterMs = afterMs;
    this.#clock = clock;
    this.#timer = new DeadlineTimer(clock, (now) => {
      for (const [actor, at] of this.#running) {
        if (at > now) return this.#timer.ringAt(at);
        this.#running.delete(actor);
        onSlow(actor, afterMs);
      }
    });
  }

  began(actor: Actor): void {
    const at = this.#clock.now() + this.#afterMs;
    this.#running.set(actor, at);
    this.#timer.ringBy(at);
  }

  ended(actor: Actor): void {
    this.#running.delete(actor);
  }

  stop(): void {
    this.#timer.stop();
  }
}
