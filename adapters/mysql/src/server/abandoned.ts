import { isConnectionLost } from "./failures.js";
import { FORMAT, type Row } from "./session.js";
import { type Connection, destroy } from "./sources.js";

/** A user sees its own sessions without a further right. */
const RUNNING = `SELECT id FROM information_schema.processlist
  WHERE command <> 'Sleep' AND db = DATABASE() AND id <> CONNECTION_ID() LIMIT 100000`;

/**
 * The ids of the sessions that run a statement. A session that waits for a replica or a disk outlives its connection.
 * `KILL` would end it, but would show other sessions a write that no replica has.
 *
 * @returns none if the server does not tell. @throws Error after it has closed the connection
 */
export function runningSessions(connection: Connection, timeoutMs: number): Promise<Set<number>> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown) => {
      destroy(connection);
      reject(error);
    };
    const timer = setTimeout(fail, timeoutMs, new Error("No response")).unref();
    connection.execute({ sql: RUNNING, ...FORMAT }, [], (error, rows) => {
      clearTimeout(timer);
      if (isConnectionLost(error)) fail(error);
      else resolve(new Set(error ? [] : (rows as Row[]).map(([id]) => Number(id))));
    });
  });
}
