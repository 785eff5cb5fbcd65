/**
 * The most records in one batch of loads or writes. A load request has one more entry, which checks that the store is
 * still the same database.
 */
export const BATCH_ENTRIES = 999;
/** The size in bytes at which a batch of loads or writes is full. A single state can be larger. */
export const BATCH_BYTES = 8 * 1024 * 1024;
