import { detached } from "@rollcall/core/internal";

/**
 * A store counts as slow if a new host has needed this long to identify it, in milliseconds. The host then also writes
 * its tenure before it takes keys, so that the first call does not wait for that.
 */
const SLOW_MS = 500;
/**
 * After so many failed attempts to identify its store, a new host no longer holds back from taking keys. One failure is
 * not enough: the first request includes a login, and can time out on a slow store.
 */
const MAX_FAILURES = 3;

export interface PreparationContext {
  /**
   * Called when this node begins or ends its preparation: the first requests that it needs before it can load a record.
   * Meanwhile it leaves the keys to the hosts that already use the store.
   */
  readonly onPreparing: (isPreparing: boolean) => void;
  /** Writes this node's tenure and opens connections, so that the first calls need not wait for that. */
  readonly warmUp: () => Promise<unknown>;
}

/**
 * Keeps the keys of a type on their hosts until a new host can load them. Its first load needs about ten requests in a
 * row: to identify the database, to prove that it is no copy, and to begin the tenure. On a slow store, calls cannot
 * wait for so long.
 *
 * `/ready` does not wait for the preparation. A key that is loading for a call handles that call before it moves.
 */
export class Preparation {
  readonly #context: PreparationContext;
  readonly #begunAt: number;
  #failures = 0;
  #phase: "unneeded" | "identity" | "tenure" | "over" = "unneeded";

  constructor(context: PreparationContext, now: number) {
    this.#context = context;
    this.#begunAt = now;
  }

  /**
   * Makes this node take no keys until it is ready to load records. Called when another host already uses the store,
   * and so can serve the keys meanwhile.
   */
  needed(): void {
    if (this.#phase !== "unneeded") return;
    this.#phase = "identity";
    this.#context.onPreparing(true);
  }

  /**
   * Called when this node's store is known to be the database of the other hosts, so that the node can take keys. If
   * the store is slow, the node first writes its tenure and opens connections.
   */
  identified(now: number, isAlone: boolean): void {
    const isSlow = now >= this.#begunAt + SLOW_MS;
    // If the node seems to be alone and its database is slow, do not call `end`, so that `needed` can still begin a
    // preparation. A slow database also delays the join, so there may be hosts that this node does not know yet.
    if (this.#phase === "tenure" || (this.#phase === "unneeded" && isSlow && isAlone)) return;
    if (this.#phase === "identity" && isSlow) {
      this.#phase = "tenure";
      // The warm-up only saves time, so end the preparation even if it fails.
      detached(this.#context.warmUp).then(this.end, this.end);
    } else this.end();
  }

  failed(): void {
    if (++this.#failures >= MAX_FAILURES) this.end();
  }

  /**
   * Ends the preparation, so that it no longer keeps keys from this node. Also called after a failure: the rules for an
   * unavailable or a wrong store apply from then on.
   */
  readonly end = (): void => {
    const wasPreparing = this.#phase === "identity" || this.#phase === "tenure";
    this.#phase = "over";
    if (wasPreparing) this.#context.onPreparing(false);
  };
}
