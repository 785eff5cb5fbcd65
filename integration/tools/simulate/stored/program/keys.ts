export const SINGLETON = "main";

/** The ledgers that get every kind of work. They are never cleared, so they have to keep each write. */
export const BUSY_KEYS = [SINGLETON, "plain.a", "plain.b", "reentrant.c"];

/**
 * The ledgers that are mostly read, and sometimes cleared. A stale instance ends with its first write, and a record with
 * receipts is never removed. So the busy keys would hide both.
 */
export const QUIET_KEYS = ["plain.x", "plain.y", "plain.z"];

export const KEYS = [...BUSY_KEYS, ...QUIET_KEYS];

/** The name of the entity type or of the singleton. */
export const typeOf = (key: string) => key.split(".")[0] as string;
