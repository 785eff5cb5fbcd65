import type { Upstream } from "./upstream.js";
import type { Upstreams } from "./upstreams.js";

/**
 * The most instances without a connection that one call goes past. Those that were ejected before have a lower limit,
 * because they are known to fail: while all instances refuse, each call would otherwise try all of them.
 */
const MAX_UNREACHABLE = { all: 100, ejected: 10 };

/** Decides whether a call that has failed gets another attempt, and on which instance. */
export class Attempts {
  readonly #upstreams: Upstreams;
  readonly #key: string | number | undefined;
  /** The instances that have failed after they were reached, in the present round. */
  readonly #tried = new Set<Upstream>();
  readonly #unreachable = new Set<Upstream>();
  #ejected = 0;
  #left: number;

  /** @param attempts how many may reach an instance */
  constructor(upstreams: Upstreams, attempts: number, key: string | number | undefined) {
    this.#upstreams = upstreams;
    this.#left = attempts;
    this.#key = key;
  }

  /**
   * The call has made no connection to this instance, which takes none of its attempts.
   *
   * @param wasEjected whether the instance was ejected, or on trial after an ejection, when it got the call
   * @returns the next instance, or undefined if the call fails
   */
  afterUnreachable(upstream: Upstream, wasEjected: boolean): Upstream | undefined {
    this.#unreachable.add(upstream);
    if (wasEjected) this.#ejected++;
    return this.#unreachable.size < MAX_UNREACHABLE.all ? this.#next() : undefined;
  }

  /** The call has failed on this instance. @returns the next instance, or undefined if the call fails */
  afterFailure(upstream: Upstream): Upstream | undefined {
    this.#tried.add(upstream);
    return --this.#left > 0 ? this.#next() : undefined;
  }

  /** An instance gets a second attempt only after all others have had one. */
  #next(): Upstream | undefined {
    const untried = this.#upstreams.pick(this.#isAllowed, this.#key);
    if (untried !== undefined || this.#tried.size === 0) return untried;
    this.#tried.clear();
    return this.#upstreams.pick(this.#isAllowed, this.#key);
  }

  readonly #isAllowed = (each: Upstream): boolean =>
    !this.#tried.has(each) &&
    !this.#unreachable.has(each) &&
    (this.#ejected < MAX_UNREACHABLE.ejected || !each.isEjected);
}
