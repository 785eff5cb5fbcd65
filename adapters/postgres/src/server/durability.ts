import { literal } from "./table.js";

/** The application or the administrator may have weakened `synchronous_commit`. Only one value is stricter than `on`. */
export const SYNCHRONOUS = `set_config('synchronous_commit',
  CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, true)`;

/**
 * A statement that makes a read wait for the standbys. A replica refuses it.
 *
 * A commit whose wait was cancelled is visible, although no standby may have it. Only a transaction that has written
 * to the WAL waits for the standbys. The weakest lock on any row does that, and blocks no update.
 */
export function waitForStandbys(table: string): string {
  return `SELECT FROM ${table} WHERE current_setting('synchronous_standby_names') <> ''
    LIMIT 1 FOR KEY SHARE SKIP LOCKED`;
}

/** Like {@link waitForStandbys}, but it does nothing in a read-only transaction, such as that of a replica. */
export function waitUnlessReadOnly(table: string): string {
  const wait = `EXECUTE ${literal(waitForStandbys(table))}`;
  return `DO ${literal(`BEGIN IF NOT current_setting('transaction_read_only')::boolean THEN ${wait}; END IF; END`)}`;
}
