import { Child } from "../../lib/processes.ts";
import { processUs } from "../../lib/usage.ts";
import type * as Throttle from "./throttle.ts";

/** Gives each of several processes a part of a core. */
export class Quota implements AsyncDisposable {
  readonly #cores: number;
  readonly #throttle = new Child<typeof Throttle>(new URL("throttle.ts", import.meta.url), {});
  /** Resolves when the quota can limit a process from its first moment. */
  readonly ready: Promise<void>;

  /** @param cores for each process */
  constructor(cores: number) {
    this.#cores = cores;
    this.ready = this.#throttle.call.setCores(cores);
  }

  /** Limits the process, and resolves when it has ended. */
  async limit({ exited, pid }: Pick<Child, "exited" | "pid">): Promise<void> {
    await this.#throttle.call.add(pid);
    await exited;
    await this.#throttle.call.remove(pid);
  }

  async liftedDuring(work: () => Promise<unknown>): Promise<void> {
    await this.#throttle.call.setCores(Number.POSITIVE_INFINITY);
    await work().finally(() => this.#throttle.call.setCores(this.#cores));
  }

  /** The processor time that enforcing the quota has taken. */
  ownUs(): number {
    return processUs(this.#throttle.pid);
  }

  /** Continues the stopped processes. */
  async [Symbol.asyncDispose](): Promise<void> {
    // Waits for the responses to earlier calls, which would otherwise fail.
    await this.#throttle.ready();
    await this.#throttle.end();
  }
}
