import { backoffMs } from "@rollcall/core/internal";
import type { Activation, ActivationHost } from "./activation.js";

/** An instance that has lasted this long has not caused its own restart by starting. In milliseconds. */
const STABLE_MS = 10_000;
/** The pauses before an entity starts again that keeps restarting, in milliseconds. */
const PAUSE = { firstMs: 1_000, longestMs: 60_000 };

/** What `EntityRestarts` needs from its shard. The members are described there. */
interface RestartingShard {
  readonly host: Pick<ActivationHost, "later" | "services">;
  readonly activations: ReadonlyMap<string, Activation>;
  isReady(name: string, hasOwn: boolean): boolean;
  withActor(name: string, deliver: () => void): void;
}

/**
 * Starts an entity again that has stopped only to get rid of its fields after an undo. Its start hook may have begun
 * subscriptions or timers, and a refused call must not switch them off until the next call.
 *
 * A start hook can also cause the refused call. So the pauses grow while the instances that start here are short-lived.
 * A call never waits for such a pause.
 */
export class EntityRestarts {
  readonly #shard: RestartingShard;
  /** The function that starts each entity after its pause, by name. */
  readonly #pausing = new Map<string, () => void>();
  /** When each instance was started here, and how many restarts in a row have led to it. */
  readonly #started = new WeakMap<Activation, { readonly at: number; readonly restarts: number }>();

  constructor(shard: RestartingShard) {
    this.#shard = shard;
  }

  get isBlank(): boolean {
    return this.#pausing.size === 0;
  }

  /** Starts the successor of an instance that has ended. */
  after(ended: Activation): void {
    const [{ host }, { name }] = [this.#shard, ended];
    if (!this.#mayStart(name)) return;
    const last = this.#started.get(ended);
    if (last === undefined || host.services.node.clock.now() - last.at >= STABLE_MS) {
      this.#start(name, 1);
      return;
    }
    const start = () => {
      if (this.#pausing.get(name) !== start) return;
      this.#pausing.delete(name);
      if (this.#mayStart(name)) this.#start(name, last.restarts + 1);
    };
    this.#pausing.set(name, start);
    host.later(backoffMs(last.restarts - 1, PAUSE.firstMs, PAUSE.longestMs), start);
  }

  /** Ends the pause of an entity without a start, because something else starts or repairs the entity. */
  cancel(name: string): void {
    this.#pausing.delete(name);
  }

  /** False also in a move, a suspension or a repair, which would have stopped the entity anyway. */
  #mayStart(name: string): boolean {
    return !this.#shard.activations.has(name) && this.#shard.isReady(name, false);
  }

  #start(name: string, restarts: number): void {
    const { activations, host } = this.#shard;
    try {
      this.#shard.withActor(name, () => {
        this.#started.set(activations.get(name) as Activation, { at: host.services.node.clock.now(), restarts });
      });
    } catch {
      // The shard has reported the failed start, and the next call tries again.
    }
  }
}
