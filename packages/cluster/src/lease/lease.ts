import type { HeldLease } from "@rollcall/core/lease";
import { ClusterError, requireArgument } from "@rollcall/membership/internal";

export interface LeaseOptions {
  /** Gives up waiting. Does not release a lease that is held. */
  readonly signal?: AbortSignal | undefined;
}

/** A system whose nodes can hold leases: a `ClusterSystem`. */
export interface LeasingSystem {
  /** @internal */
  acquireLease(name: string, signal: AbortSignal | undefined): Promise<HeldLease>;
}

/**
 * Acquires a lock that only one node of the system can hold at a time. The registry of `settings.lease` grants the lock
 * as a lease. The function waits while another node holds the lease, and keeps trying while the registry is
 * unavailable. Release the lease after the work, or declare it with `await using`.
 *
 * Stop the work when the signal `lost` aborts. If the lease is lost, the signal aborts before another node can acquire
 * the lease. The signal also aborts when this node begins to leave. A leaving node waits for your program to release
 * the lease, at most for a fifth of `ttlMs` or for `settings.leave.stepTimeoutMs`, whichever is longer.
 *
 * @param name a string of 1 to 200 characters
 * @throws ClusterError `NO_LEASE`, `INVALID_SETTING` or `SHUT_DOWN`, or the reason of the signal
 * @throws DiscoveryError `INVALID_OPTION` if the registry cannot store the name, or `DISPOSED`
 */
export async function lease(system: LeasingSystem, name: string, options: LeaseOptions = {}): Promise<HeldLease> {
  const isSystem = typeof (system as LeasingSystem | undefined)?.acquireLease === "function";
  requireArgument("lease", "the system", system, isSystem, "a ClusterSystem, from `await ClusterSystem.start(…)`");
  const areOptions = Object.entries(options).every(([key, value]) => {
    return key === "signal" && (value === undefined || value instanceof AbortSignal);
  });
  const wanted = "an object with an AbortSignal as signal, such as { signal: AbortSignal.timeout(60_000) }";
  requireArgument("lease", "the last argument", options, areOptions, wanted);
  return system.acquireLease(name, options.signal);
}

export function noLease(): ClusterError {
  const message = "This needs settings.lease, a registry that gives leases, such as etcdLease({ … }).";
  return new ClusterError("NO_LEASE", message);
}
