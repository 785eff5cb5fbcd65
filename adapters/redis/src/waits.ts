import type { Clock } from "@rollcall/core";
import { abortable } from "@rollcall/core/adapter";

/** The waits of one connection. Each ends after its timeout, and all end when the connection is closed. */
export class Waits {
  readonly #clock: Clock;
  readonly #pending = new Set<(reason: Error) => void>();
  #closed: Error | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param act its signal aborts only if the wait is given up */
  async within<T>(
    timeoutMs: number,
    act: (signal: AbortSignal) => Promise<T>,
    late = () => new Error(`no response within ${timeoutMs} ms`),
  ): Promise<T> {
    if (this.#closed) throw this.#closed;
    const abort = new AbortController();
    const { signal } = abort;
    const giveUp = (reason: Error) => abort.abort(reason);
    const timer = this.#clock.schedule(timeoutMs, () => giveUp(late()));
    this.#pending.add(giveUp);
    try {
      return await abortable(act(signal), signal);
    } finally {
      timer.cancel();
      this.#pending.delete(giveUp);
    }
  }

  close(): void {
    this.#closed = new Error("the discovery was disposed");
    for (const giveUp of this.#pending) giveUp(this.#closed);
  }
}
