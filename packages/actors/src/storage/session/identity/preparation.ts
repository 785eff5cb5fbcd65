import { detached } from "@rollcall/core";

/** If the first requests have taken this long, the tenure begins ahead of the first call, too. In milliseconds. */
const SLOW_MS = 500;
/** So many failed attempts end the preparation. The first request includes a login, and can time out on a slow store. */
const MAX_FAILURES = 3;

export interface PreparationContext {
  /** @internal Called when the node begins or ceases to leave the keys to the hosts that use the store. */
  readonly onPreparing: (isPreparing: boolean) => void;
  /** @internal Begins the tenure, and opens connections. */
  readonly warmUp: () => Promise<unknown>;
}

/**
 * Keeps the keys of a type on their hosts until a new host can load them. Its first load needs about ten requests in a
 * row: for the identity of the store, the proof and the tenure. On a slow store, calls cannot wait for so long.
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

  /** Another host has loaded an actor. */
  needed(): void {
    if (this.#phase !== "unneeded") return;
    this.#phase = "identity";
    this.#context.onPreparing(true);
  }

  /** The store is known to be that of the other hosts. */
  identified(now: number, isAlone: boolean): void {
    const isSlow = now >= this.#begunAt + SLOW_MS;
    // A slow database also delays the join, so the other hosts may still be unknown.
    if (this.#phase === "tenure" || (this.#phase === "unneeded" && isSlow && isAlone)) return;
    if (this.#phase === "identity" && isSlow) {
      this.#phase = "tenure";
      // `StoreQueue` has logged and counted the error.
      detached(this.#context.warmUp).then(this.end, this.end);
    } else this.end();
  }

  failed(): void {
    if (++this.#failures >= MAX_FAILURES) this.end();
  }

  /** Also for a failure, after which the rules for an unavailable or a wrong store apply. */
  readonly end = (): void => {
    const wasPreparing = this.#phase === "identity" || this.#phase === "tenure";
    this.#phase = "over";
    if (wasPreparing) this.#context.onPreparing(false);
  };
}
