import type { Logger } from "@rollcall/cluster";
import type { GracefulShutdown } from "@rollcall/cluster/shutdown";

/** Takes a promise that the shutdown has to wait for. */
export type AddWork = (work: PromiseLike<unknown>, name: string) => void;

/** The promises that the shutdown waits for. Keeps those of the start, when there is no shutdown yet. */
export class ApplicationWork {
  readonly #early = new Map<PromiseLike<unknown>, string>();
  readonly #logger: Logger;
  #shutdown: GracefulShutdown | undefined;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get isEmpty(): boolean {
    return this.#early.size === 0;
  }

  add(work: PromiseLike<unknown>, name: string): void {
    if (this.#shutdown !== undefined) {
      this.#shutdown.waitUntil(work, name);
      return;
    }
    this.#early.set(work, name);
    work.then(
      () => this.#early.delete(work),
      (err: unknown) => {
        if (!this.#early.delete(work)) return;
        this.#logger.error({ work: name, err }, "a promise that was passed to waitUntil has rejected");
      },
    );
  }

  passTo(shutdown: GracefulShutdown): void {
    this.#shutdown = shutdown;
    for (const [work, name] of this.#early) shutdown.waitUntil(work, name);
    this.#early.clear();
  }
}
