import type { Delivery } from "../../kernel/index.js";
import type { Activation, ActivationHost } from "./activation.js";

/**
 * Frees the actors of one type from methods and handlers that never end. A call counts as hung if no caller waits for
 * it any more, while other calls wait behind it. It is logged after the default timeout of a call. After
 * `hookTimeoutMs` the instance is given up, unless it has the only copy of its state.
 *
 * The time counts from the start of the method. When the instance is given up, the method's signal aborts, `onStop`
 * runs, and the instance cannot write any more.
 */
export class HungCalls {
  readonly #host: ActivationHost;
  /** The actors for which a timer already watches a hanging call, so that none gets a second timer. */
  readonly #watched = new WeakSet<Activation>();
  readonly #reported = new WeakSet<Delivery>();
  #warnedAt = -Infinity;

  constructor(host: ActivationHost) {
    this.#host = host;
  }

  /** Sets a timer to report or give up the actor's present call, which has no caller and blocks other calls. */
  watch(activation: Activation | undefined): void {
    const call = activation?.cell.orphan;
    if (activation === undefined || call === undefined || this.#watched.has(activation)) return;
    const dueMs = this.#reported.has(call) ? this.#limitMs(activation) : this.#reportMs;
    this.#watched.add(activation);
    this.#host.later(Math.max(1, dueMs - (activation.cell.runningMs ?? 0)), () => {
      this.#watched.delete(activation);
      if (activation.cell.orphan === call) this.#judge(activation, call);
      else this.watch(activation);
    });
  }

  get #reportMs(): number {
    return Math.min(this.#host.services.node.settings.callTimeoutMs, this.#host.hookTimeoutMs);
  }

  #limitMs({ stored }: Activation): number {
    return stored?.hungTasks.limitMs(stored) ?? this.#host.hookTimeoutMs;
  }

  #judge(activation: Activation, call: Delivery): void {
    const { protocol, services, type } = this.#host;
    const { clock, logger } = services.node;
    const { runningMs = 0 } = activation.cell;
    // Never give up an instance that has the only copy of its state. An operator has to decide that.
    const mayGiveUp = !activation.holdsState || type.storage?.store !== undefined;
    if (mayGiveUp && runningMs >= this.#limitMs(activation)) {
      activation.stored?.hungTasks.giveUp(activation.stored);
      call.abort?.();
      activation.abandon();
      return;
    }
    // Rate-limit this warning: one dead connection can block thousands of keys.
    if (!this.#reported.has(call) && clock.now() >= this.#warnedAt + this.#reportMs) {
      this.#warnedAt = clock.now();
      const details = { ...type.about(activation.name), waitedFor: activation.work, afterMs: runningMs };
      logger.warn(
        details,
        `${protocol.noun} blocks other calls with work that no caller waits for. Give that work a timeout`,
      );
    }
    this.#reported.add(call);
    if (mayGiveUp) this.watch(activation);
  }
}
