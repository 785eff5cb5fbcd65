import { type Clock, sleep, systemClock } from "@rollcall/core";
import { Turns } from "@rollcall/core/adapter";
import { isConnectionLost, isReadOnly, needsNewSession, toMysqlError } from "./failures.js";
import type { Pool } from "./pools.js";
import { coded, Session } from "./session.js";
import { createMissing, type Tables } from "./tables.js";

export interface Part {
  /** Such as `mysql(orders)`. */
  readonly name: string;
  readonly tables: Tables;
  readonly createTable: boolean;
  /** The most connections that it uses at a time. */
  readonly connections: number;
  readonly timeoutMs: number;
  readonly clock?: Clock | undefined;
}

/**
 * Runs `work` on a connection. It is repeated after a deadlock, and if the connection was lost or led to a replica.
 *
 * @param isProof for work that is not idempotent: whether its result shows that an interrupted attempt had no effect
 */
export type Run = <Result>(
  signal: AbortSignal,
  work: (session: Session) => Promise<Result>,
  isProof?: (result: Result) => boolean,
) => Promise<Result>;

/** A pool of the application has ten connections by default, and a restart of the server breaks them all. */
const MOST_ATTEMPTS = 12;

/** @param known shared by all users of the tables */
export function requestsOn(pool: Pool, part: Part, known = { hasTables: false }): Run {
  const { clock = systemClock, createTable, tables, timeoutMs } = part;
  const turns = new Turns(part.connections);
  const used = new WeakSet<object>();
  // A table that may be created at any time needs no round trip to look for it.
  known.hasTables ||= !createTable || tables.isExpendable === true;

  const attempt: Run = async (signal, work, isProof) => {
    const aborted = new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
    let unresolved: unknown;
    for (let count = 1; ; count++) {
      const taking = pool.take(signal);
      const connection = await Promise.race([taking, aborted]).catch((error) => {
        // The caller has the error, or has given up.
        taking.then(pool.release, () => {});
        throw error;
      });
      const mayBeStale = pool.isBorrowed || used.has(connection);
      used.add(connection);
      const session = new Session(connection, pool);
      const perform = async () => {
        await session.begin();
        if (!known.hasTables) await createMissing(session, tables);
        known.hasTables = true;
        return await work(session);
      };
      const [outcome] = await Promise.allSettled([Promise.race([perform(), aborted])]);
      const error = outcome.status === "rejected" ? outcome.reason : undefined;
      const isUseless = signal.aborted || isConnectionLost(error) || isReadOnly(error);
      const [ended] = isUseless ? [] : await Promise.allSettled([Promise.race([session.end(), aborted])]);
      if (ended?.status === "fulfilled" && !needsNewSession(error)) pool.release(connection);
      else pool.discard(connection);

      if (outcome.status === "fulfilled") {
        if (unresolved && isProof?.(outcome.value) === false) throw unresolved;
        return outcome.value;
      }
      const needsTables = error?.code === "ER_NO_SUCH_TABLE" && createTable && tables.isExpendable;
      if (needsTables) known.hasTables = false;
      if (isConnectionLost(error) && session.mayHaveWritten) unresolved ??= error;
      const isWorthIt = needsTables || error?.code === "ER_LOCK_DEADLOCK" || (isUseless && (mayBeStale || count === 1));
      // An error that says "nothing has changed" must not hide an attempt that may have.
      if (signal.aborted || !isWorthIt || count === MOST_ATTEMPTS) throw unresolved ?? error;
    }
  };

  return async (parent, work, isProof) => {
    parent.throwIfAborted();
    const controller = new AbortController();
    const { signal } = controller;
    const abort = () => controller.abort(parent.reason);
    parent.addEventListener("abort", abort);
    const timeOut = () => controller.abort(coded("TIMEOUT", `No response within ${timeoutMs} ms`));
    // If the event loop was blocked, the response may be waiting to be read.
    void sleep(clock, timeoutMs, signal).then(() => signal.aborted || setImmediate(timeOut));
    try {
      return await turns.take(signal, () => {
        signal.throwIfAborted();
        return attempt(signal, work, isProof);
      });
    } catch (error) {
      throw parent.aborted ? parent.reason : toMysqlError(error, part, pool.address);
    } finally {
      parent.removeEventListener("abort", abort);
      controller.abort(null);
    }
  };
}
