import type { Logger } from "@rollcall/membership/internal";

/** The promises that the program has handed to the shutdown. */
export class PendingWork {
  /** The names of those that have rejected since {@link watchFailures}. */
  readonly failed = new Set<string>();
  readonly #running = new Set<{ readonly name: string }>();
  readonly #logger: () => Logger;
  #countsFailures = false;

  constructor(logger: () => Logger) {
    this.#logger = logger;
  }

  /** The names of those that have not settled. */
  get running(): string[] {
    return [...this.#running].map(({ name }) => name);
  }

  add(work: PromiseLike<unknown>, name: string): void {
    const entry = { name };
    this.#running.add(entry);
    Promise.resolve(work).then(
      () => this.#running.delete(entry),
      (err: unknown) => {
        this.#running.delete(entry);
        if (this.#countsFailures) this.failed.add(name);
        // This handler keeps Node.js from reporting the rejection.
        this.#logger().error({ work: name, err }, "a promise that was passed to waitUntil has rejected");
      },
    );
  }

  /** Earlier failures have nothing to do with the shutdown. */
  watchFailures(): void {
    this.#countsFailures = true;
  }

  /** Gives up those that have not settled. @returns their names */
  cut(): string[] {
    const { running } = this;
    this.#running.clear();
    return running;
  }
}
