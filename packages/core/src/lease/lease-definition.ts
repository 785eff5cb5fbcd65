import { type Clock, systemClock } from "../clock.js";
import { requireOption } from "../discovery-error.js";
import { type Random, systemRandom } from "../random.js";

export interface TakeRequest<Handle> {
  readonly owner: string;
  /** Milliseconds after which the registry has to give the key away, if it is not renewed. */
  readonly ttlMs: number;
  /** Aborts when the attempt is given up. */
  readonly signal: AbortSignal;
  /**
   * Call this before the first write, if the handle is known by then. Core calls `give` with it if the attempt fails, is
   * given up, or finds another owner. So nothing remains of a write whose answer was lost.
   */
  readonly started: (handle: Handle) => void;
}

export interface Taken<Handle> {
  /** A safe integer above that of every earlier owner of the key. `nextToken` computes it. */
  readonly token: number;
  /**
   * The time that `nextToken` was given. `acquire` then waits until the clock has passed the token, for at most 200 ms.
   * Without that wait, the tokens of a busy key run ahead of the clock, and fall back if the registry loses them.
   */
  readonly timeMs?: number | undefined;
  /** Identifies this acquisition, not only its owner, for `renew` and `give`. The same as the one of `started`. */
  readonly handle: Handle;
}

export interface LeaseStepRequest {
  /** Aborts when the result is no longer needed. */
  readonly signal: AbortSignal;
}

/** What {@link defineLease} needs from a registry. A method throws if the registry refuses or does not answer. */
export interface LeaseDefinition<Handle> {
  /** Mechanism and place, such as `etcd(orders)`. */
  readonly name: string;
  /**
   * Takes the key atomically if it is free, expired, or held by the same owner. Resolves with undefined if another owner
   * holds it. Resolves only after the registry has confirmed the write.
   *
   * A delayed request must not take the key from a later one of the same owner. So write only if the record is still the
   * one that was read, and not after the signal has aborted.
   */
  take(key: string, request: TakeRequest<Handle>): Promise<Taken<Handle> | undefined>;
  /** Starts the time of the lease again. Resolves with false if it has expired or another owner has the key. */
  renew(key: string, handle: Handle, request: LeaseStepRequest): Promise<boolean>;
  /** Releases the key if this acquisition still holds it, and frees what belongs to the handle. Can be called again. */
  give(key: string, handle: Handle, request: LeaseStepRequest): Promise<void>;
  /** Checks that the registry answers and that the rights suffice, without disturbing any holder. */
  check?(request: LeaseStepRequest): Promise<void>;
  /** Closes shared resources. Called once, after all keys have been released. */
  dispose?(): Promise<void>;

  /** Default: 15,000. */
  readonly ttlMs?: number | undefined;
  /** Time-out in milliseconds for each call of a method. Default: 3000, and at most a fifth of `ttlMs`. */
  readonly timeoutMs?: number | undefined;
  /** Default: the monotonic clock of the process. */
  readonly clock?: Clock | undefined;
  /** Default: `Math.random`. */
  readonly random?: Random | undefined;
}

/** Defaults in milliseconds. */
export const LEASE_DEFAULTS: Readonly<Record<"ttlMs" | "timeoutMs", number>> = Object.freeze({
  ttlMs: 15_000,
  timeoutMs: 3_000,
});

export type LeaseTiming = Required<{ [Name in "ttlMs" | "timeoutMs"]: number }> & {
  readonly clock: Clock;
  readonly random: Random;
};

/** Returns the timing with its defaults. @throws DiscoveryError `INVALID_OPTION`, which names the field */
export function checkLeaseDefinition<Handle>(definition: LeaseDefinition<Handle>): LeaseTiming {
  const { name, clock = systemClock, random = systemRandom } = definition;
  const need = requireOption.bind(null, name || "defineLease");
  need("name", typeof name === "string" && name !== "", "a text");
  for (const method of ["take", "renew", "give"] as const) {
    need(method, typeof definition[method] === "function", "a function");
  }
  const { ttlMs = LEASE_DEFAULTS.ttlMs } = definition;
  need("ttlMs", typeof ttlMs === "number" && ttlMs > 0 && ttlMs < Infinity, "more than 0 ms");
  const { timeoutMs = Math.min(LEASE_DEFAULTS.timeoutMs, ttlMs / 5) } = definition;
  // A renewal that times out has to leave time for another one.
  need(
    "timeoutMs",
    timeoutMs > 0 && timeoutMs <= ttlMs / 4,
    `more than 0 ms and at most a quarter of ttlMs (${ttlMs})`,
  );
  return { ttlMs, timeoutMs, clock, random };
}
