/** The invariants of the scenarios with a backend, besides those of the sides. They say that good things happen in time. */
export const OUTAGE_RULES = Object.freeze({
  healthyStay: "no healthy node ends",
  keysReturn: "all keys respond again in time",
  healthyKeys: "keys of healthy nodes respond while the database works",
  healthyJob: "a stored job on a healthy node is on time while the database works",
  inBeforeUp: "a node is in the record before it is up, or leases decide",
  recorded: "the record lists the members",
  rest: "at rest, no node writes the record, and no node reads it more often than it has to",
});

/** The times of docs/production/guarantees.md, in milliseconds. To `replaced`, the page adds 3 s for a real start. */
export const BOUND_MS = Object.freeze({
  killed: 1_500,
  /** From the restart, if all or most processes have crashed. */
  restarted: 3_000,
  silent: 12_000,
  /** If most machines are silent. */
  mostSilent: 15_000,
  /** From the start of the new processes, if all machines are lost. */
  replaced: 12_000,
  /** The same if the nodes go on without the registry, or if a second fault delays the new processes. */
  replacedLate: 25_000,
  /** From the end of an outage of the database, or of a fault that has removed no node. */
  recovered: 3_000,
  /** A fault that is no longer than this removes no node. */
  tolerated: 8_000,
  /** The keys of a node without the store move. */
  storeless: 30_000,
  /** A lease has to expire, or leases decide. */
  byLease: 90_000,
});
