import { ActorError } from "../errors/actor-error.js";

/** Maximum number of aborted calls that are remembered until their methods read the signal. */
const MAX_ABORTED = 1_000;

/**
 * The signals of the calls that one node has made. They abort when the caller gives the call up, or its node is gone.
 * Only calls whose methods use their signal have one.
 */
export class CallSignals {
  readonly #controllers = new Map<number, AbortController>();
  /** Calls that were aborted before their methods used the signal. */
  readonly #aborted = new Set<number>();

  of(number: number): AbortSignal {
    let controller = this.#controllers.get(number);
    if (controller === undefined) {
      controller = new AbortController();
      this.#controllers.set(number, controller);
      if (this.#aborted.delete(number)) controller.abort(abandoned());
    }
    return controller.signal;
  }

  abort(number: number, reason?: Error): void {
    const controller = this.#controllers.get(number);
    if (controller !== undefined) {
      controller.abort(reason ?? abandoned());
      return;
    }
    this.#aborted.add(number);
    const [oldest] = this.#aborted;
    if (this.#aborted.size > MAX_ABORTED) this.#aborted.delete(oldest as number);
  }

  /** The call has been answered. */
  end(number: number): void {
    if (this.#controllers.size > 0) this.#controllers.delete(number);
    if (this.#aborted.size > 0) this.#aborted.delete(number);
  }

  abortAll(reason: unknown): void {
    for (const controller of this.#controllers.values()) controller.abort(reason);
    this.#controllers.clear();
  }
}

function abandoned(): ActorError {
  return new ActorError("TIMED_OUT", "The caller does not wait for the response any more.");
}
