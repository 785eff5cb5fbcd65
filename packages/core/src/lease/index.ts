/**
 * Leases: a registry gives a key to one owner at a time.
 *
 * @packageDocumentation
 */
export { type DefinedLease, defineLease } from "./define-lease.js";
export {
  type InMemoryLease,
  type InMemoryLeaseOptions,
  inMemoryLease,
  type LeaseFaults,
  type LeaseOperation,
  LeaseStore,
} from "./in-memory-lease.js";
export { LastChanges } from "./last-changes.js";
export type { AcquireRequest, HeldLease, Lease } from "./lease.js";
export {
  LEASE_DEFAULTS,
  type LeaseDefinition,
  type LeaseStepRequest,
  nextToken,
  type Taken,
  type TakeRequest,
  type ValuesDefinition,
} from "./lease-definition.js";
export { type LeaseRecord, type LeaseReplacement, type VersionedRecords, versionedTake } from "./versioned-take.js";
export {
  MAX_VALUE_BYTES,
  type ReadRequest,
  type ReplaceRequest,
  type VersionedValue,
  type VersionedValues,
} from "./versioned-values.js";
