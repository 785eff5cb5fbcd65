import type { Lease } from "../lease/lease.js";

/** Lets a node find other services that use its store. For backends whose records do not depend on `service`. */
export interface SharedStore {
  /** The service of this node. */
  readonly service: string;
  /** The options that give a service records of its own, for messages: `another database or schema`. */
  readonly separatedBy: string;
  /** The leases and values of any service in the same place. The caller disposes of them. */
  leaseOf(service: string): Lease & AsyncDisposable;
}
