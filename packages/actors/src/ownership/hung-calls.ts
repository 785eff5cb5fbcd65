import type { Delivery } from "../calls/delivery.js";
import type { Resident, ResidentHost } from "./resident.js";

/**
 * Frees the actors of one type from methods and handlers that never end. A call hangs if no caller waits for it, and other
 * calls wait behind it. It is reported after the default timeout of a call, and given up after `hookTimeoutMs`.
 */
export class HungCalls {
  readonly #host: ResidentHost;
  /** The actors that have a timer. */
  readonly #watched = new WeakSet<Resident>();
  readonly #reported = new WeakSet<Delivery>();
  #warnedAt = -Infinity;

  constructor(host: ResidentHost) {
    this.#host = host;
  }

  /** Calls wait behind a call without a caller. */
  watch(resident: Resident | undefined): void {
    const call = resident?.cell.orphan;
    if (resident === undefined || call === undefined || this.#watched.has(resident)) return;
    const { hookTimeoutMs } = this.#host;
    const dueMs = this.#reported.has(call) ? hookTimeoutMs : this.#reportMs;
    this.#watched.add(resident);
    this.#host.later(Math.max(1, dueMs - (resident.cell.runningMs ?? 0)), () => {
      this.#watched.delete(resident);
      if (resident.cell.orphan === call) this.#judge(resident, call);
      else this.watch(resident);
    });
  }

  get #reportMs(): number {
    return Math.min(this.#host.services.node.settings.callTimeoutMs, this.#host.hookTimeoutMs);
  }

  #judge(resident: Resident, call: Delivery): void {
    const { hookTimeoutMs, protocol, services, type } = this.#host;
    const { clock, logger } = services.node;
    const { runningMs = 0 } = resident.cell;
    // Without a store, the only copy of its state would be lost. An operator has to decide that.
    const mayGiveUp = !resident.holdsState || type.storage?.store !== undefined;
    if (mayGiveUp && runningMs >= hookTimeoutMs) {
      call.abort?.();
      resident.abandon();
      return;
    }
    // One dead connection can block thousands of keys.
    if (!this.#reported.has(call) && clock.now() >= this.#warnedAt + this.#reportMs) {
      this.#warnedAt = clock.now();
      const details = { ...type.about(resident.name), waitedFor: resident.work, afterMs: runningMs };
      logger.warn(
        details,
        `${protocol.noun} blocks other calls with work that no caller waits for. Give that work a timeout`,
      );
    }
    this.#reported.add(call);
    if (mayGiveUp) this.watch(resident);
  }
}
