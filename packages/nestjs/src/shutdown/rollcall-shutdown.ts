import { ClusterError } from "@rollcall/cluster";
import { describeValue } from "@rollcall/core/internal";
import type { ApplicationWork } from "./application-work.js";

/** The shutdown of the application, for its providers. `RollcallModule` provides it. */
export class RollcallShutdown {
  readonly #work: ApplicationWork;

  /** @internal */
  constructor(work: ApplicationWork) {
    this.#work = work;
  }

  /**
   * Lets the shutdown wait for work that no handler waits for, before the node leaves and Nest's hooks run. See
   * `waitUntil` of `gracefulShutdown`.
   *
   * @throws ClusterError `INVALID_SETTING` if `work` is not a promise
   */
  waitUntil(work: PromiseLike<unknown>, name = "waitUntil"): void {
    if (typeof Object(work).then !== "function") {
      const message = `RollcallShutdown: the first argument of waitUntil is ${describeValue(work)}. Pass a promise.`;
      throw new ClusterError("INVALID_SETTING", message);
    }
    // A query builder runs again at each call of `then`.
    this.#work.add(Promise.resolve(work), name);
  }
}
