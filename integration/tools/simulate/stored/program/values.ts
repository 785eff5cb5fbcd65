import type { ActorStorage } from "@rollcall/cluster/actors";

/**
 * A stored value that holds the number of its last write.
 *
 * - `head`: methods, alarms and sends write it. The list `log` has all its writes.
 * - `side`: only tasks and timers write it.
 * - `cached`: only a synchronous method writes it, and a field caches it.
 */
export type Register = (typeof REGISTERS)[number];
export const REGISTERS = ["head", "side", "cached"] as const;

/** What a ledger stores. */
export interface Values extends Record<Register, number> {
  /** The name of `head` after the migration. */
  migratedHead: number;
  /** The alarms that the ledger has set and not handled, with their times. */
  pending: Record<string, number>;
  /** Set from the start of the task `count` until its end. */
  isCounting: true;
}

/** The migration. A ledger loses its writes if this function is skipped, or runs twice. */
export function renameHead(storage: ActorStorage): void {
  storage.set("migratedHead", storage.get("head") ?? null);
  storage.delete("head");
}
