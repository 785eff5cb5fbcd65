import type { HeldLease } from "@rollcall/core/lease";
import { ClusterError } from "@rollcall/membership";
import { requireArgument } from "@rollcall/membership/internal";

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
 * Waits until this node is the only owner of a name among all nodes of the system, as `settings.lease` decides. While the
 * registry does not answer, it goes on trying. Release the lease after the work, or declare it with `await using`.
 *
 * `lost` aborts when the lease is lost, before another node can get it, and when this node begins to leave. The work has
 * to end then. A leaving node keeps the name until it is released, for a fifth of `ttlMs` or
 * `settings.leave.stepTimeoutMs`, whichever is longer.
 *
 * @param name a text of 1 to 200 characters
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
