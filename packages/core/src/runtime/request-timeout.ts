import { abortable } from "./abort.js";
import type { Clock, Timer } from "./clock.js";
import { scheduleTimeout } from "./timeout.js";

/** The limits of one request. */
export interface RequestLimits {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** The caller's signal, which gives the request up with its own reason. */
  readonly signal: AbortSignal;
  /** Called when the time is over. Returns the reason with which the request is given up. */
  late(): unknown;
}

/**
 * Gives a request up when its time is over, or when its caller aborts. As with {@link scheduleTimeout}, the time for which
 * the event loop is blocked does not count. Dispose it when the request has ended.
 *
 * Use {@link withTimeout} instead, unless the request reacts to the signal with an error of its own, which names more.
 */
export class RequestTimeout implements Disposable {
  readonly #controller = new AbortController();
  readonly #parent: AbortSignal;
  readonly #timer: Timer;
  readonly #onAbort = () => this.abort(this.#parent.reason);

  /** @throws the reason of the caller's signal, if that has aborted */
  constructor({ clock, late, signal, timeoutMs }: RequestLimits) {
    signal.throwIfAborted();
    this.#parent = signal;
    this.#timer = scheduleTimeout(clock, timeoutMs, () => this.abort(late()));
    signal.addEventListener("abort", this.#onAbort);
  }

  /** Aborts if the request is given up. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Gives the request up now, or ends the work that it has left behind. */
  abort(reason: unknown): void {
    this[Symbol.dispose]();
    this.#controller.abort(reason);
  }

  /** Leaves the signal as it is. */
  [Symbol.dispose](): void {
    this.#timer.cancel();
    this.#parent.removeEventListener("abort", this.#onAbort);
  }
}

/**
 * Runs a request with a {@link RequestTimeout}. Rejects as soon as the request is given up, even if `act` does not react.
 *
 * @param act its signal aborts only if the request is given up
 * @param onLate gets a result that comes after that, such as a connection to close
 */
export async function withTimeout<T>(
  limits: RequestLimits,
  act: (signal: AbortSignal) => Promise<T>,
  onLate?: (result: T) => void,
): Promise<T> {
  const timeout = new RequestTimeout(limits);
  const { signal } = timeout;
  try {
    const ended = act(signal).then((result) => {
      // From here on, the caller owns the result, so nothing may give the request up.
      timeout[Symbol.dispose]();
      if (signal.aborted) onLate?.(result);
      return result;
    });
    return await abortable(ended, signal);
  } finally {
    timeout[Symbol.dispose]();
  }
}
