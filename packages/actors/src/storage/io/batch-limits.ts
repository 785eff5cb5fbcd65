/** The most records in one request to the store. A load has one more entry, for the identity of the store. */
export const BATCH_ENTRIES = 999;
/** The size in bytes at which a request to the store is full. A single state can be larger. */
export const BATCH_BYTES = 8 * 1024 * 1024;
