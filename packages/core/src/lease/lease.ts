import type { VersionedValues } from "./versioned-values.js";

/**
 * Gives a key to one owner at a time, for any number of keys. `@rollcall/conformance` tests this contract, and
 * {@link defineLease} implements it for a registry.
 */
export interface Lease extends Partial<AsyncDisposable> {
  /** Mechanism and place, such as `etcd(orders)`. Appears in logs and in `cluster.explain()`. */
  readonly name: string;
  /** Milliseconds after which the registry gives the key to another owner, if the holder does not renew it. */
  readonly ttlMs: number;
  /**
   * Tries once to get the key. Resolves with undefined if another owner holds it. An owner that already holds it gets it
   * again with a higher token, and its earlier lease is lost.
   *
   * Rejects with a `DiscoveryError`, or with the signal's reason if that aborts. The key is then released, even if the
   * registry still carries out the request.
   *
   * It waits up to 200 ms until the clock has passed the token, so a key changes its owner about ten times a second at
   * most. `inMemoryLease` does not wait, and with a given `clock` its tokens count from 1.
   */
  acquire(key: string, request: AcquireRequest): Promise<HeldLease | undefined>;
  /** With it, the cluster of a backend keeps its record here, and no decision depends on the holder of a lease. */
  readonly values?: VersionedValues | undefined;
  /**
   * Checks that the registry answers and that the rights suffice. Does not disturb any holder.
   *
   * A node calls it at its start and every minute, or every 5 s while it fails.
   */
  check?(request?: { readonly signal?: AbortSignal }): Promise<void>;
  /** Releases all keys that this object holds, after their `lost` has aborted. Idempotent. */
  [Symbol.asyncDispose]?(): Promise<void>;
}

export interface AcquireRequest {
  /** Names the owner in the registry. Two owners need different names, also on one node. */
  readonly owner: string;
  readonly signal?: AbortSignal | undefined;
  /** See `TakeRequest.isAdvisory`. */
  readonly isAdvisory?: boolean | undefined;
  /** Set if no owner of the key fences with its token. `acquire` then skips the wait of `Taken.timeMs`. */
  readonly ignoresToken?: boolean | undefined;
}

/** A key that this process holds. It is renewed until `release`. */
export interface HeldLease extends AsyncDisposable {
  readonly key: string;
  readonly owner: string;
  /**
   * Fencing token: a safe integer above that of every earlier owner of the key, also after the registry was restarted,
   * restored or replaced. Store it before reading the data that it protects, so that the storage rejects writes of an
   * earlier owner.
   */
  readonly token: number;
  /**
   * Aborts when the lease is lost: after four fifths of `ttlMs` without a renewal, which is before the registry gives the
   * key to another owner, or when a renewal finds that the registry no longer has the lease. The reason is a `DiscoveryError`, normally with the code `LEASE_LOST`. `aborted` is exact
   * even while the event loop is blocked. Does not abort on `release`.
   */
  readonly lost: AbortSignal;
  /**
   * Releases the key, so that another owner can get it at once. Never rejects: if the registry does not answer, the
   * lease expires. Idempotent.
   */
  release(): Promise<void>;
}
