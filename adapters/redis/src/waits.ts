import { setMaxListeners } from "node:events";
import type { Clock } from "@rollcall/core";
import { withTimeout } from "@rollcall/core/adapter";

/** The waits of one connection. Each ends after its timeout, and all end when the connection is closed. */
export class Waits {
  readonly #clock: Clock;
  readonly #open = new AbortController();

  constructor(clock: Clock) {
    this.#clock = clock;
    setMaxListeners(0, this.#open.signal);
  }

  /** @param act its signal aborts only if the wait is given up */
  within<T>(
    timeoutMs: number,
    act: (signal: AbortSignal) => Promise<T>,
    late = () => new Error(`no response within ${timeoutMs} ms`),
  ): Promise<T> {
    return withTimeout({ clock: this.#clock, timeoutMs, signal: this.#open.signal, late }, act);
  }

  close(): void {
    this.#open.abort(new Error("the discovery was disposed"));
  }
}
