/**
 * Borrows connections from the pool of the application, and leaves alone those that are in its transactions.
 *
 * A program can release a connection in the middle of a transaction, and `pool.query("START TRANSACTION")` always does. On
 * that connection, a request would either commit half of the application's work, or lose its own write in the rollback.
 * So the adapter asks the server about each connection first, and takes another one if a transaction is open.
 */
import { formatEndpoint, systemClock } from "@rollcall/core";
import { detached, PasswordBackoff, scheduleTimeout } from "@rollcall/core/adapter";
import { coded } from "./coded.js";
import { isConnectionLost } from "./failures.js";
import { isWrongPassword } from "./logins.js";
import { hasTransaction } from "./session.js";
import { type Connection, destroy, givenUp, type Source } from "./sources.js";

/** The result of `createPool` of `mysql2` or `mysql2/promise`. */
export interface MysqlPool {
  getConnection(...parameters: never[]): unknown;
}

/** How long the adapter avoids a connection on which the application has locked tables, in milliseconds. */
const LOCKED_MS = 1_000;
/** The driver's default for `connectionLimit`. It bounds the search past lost connections, and in a pool without a limit. */
const USUAL_LIMIT = 10;

export function borrowedSource(given: MysqlPool): Source {
  // A pool with promises wraps one with callbacks.
  const pool = Object(given).pool ?? given;
  const { connectionConfig, connectionLimit } = pool.config;
  const { database, host, port, socketPath } = connectionConfig;
  const backoff = new PasswordBackoff(isWrongPassword);
  /** When the adapter has asked for each connection. By `Date.now()`, like the driver's `lastActiveTime`. */
  const askedAt = new WeakMap<Connection, number>();
  const lockedUntil = new WeakMap<Connection, number>();

  // Callbacks of the application run in the context that has opened or released a connection, so tracing stays on there.
  const checkOut = () =>
    new Promise<Connection>((resolve, reject) => {
      const done = (error: unknown, connection: Connection) => (error ? reject(error) : resolve(connection));
      detached(() => pool.getConnection(done));
    });
  const release = (connection: Connection) => detached(() => Object(connection).release());

  // Back off a wrong password only while the pool is empty. Otherwise the pool may reuse a connection without a login.
  const take = () =>
    pool._allConnections?.length === 0 ? backoff.attempt(() => connectionConfig.password, checkOut) : checkOut();

  /** Waiting for a full pool would keep the occupied connections from the statements that end their transactions. */
  const hasAnother = (occupied: number) =>
    pool._freeConnections?.length > 0 ||
    (connectionLimit ? pool._allConnections?.length < connectionLimit : occupied < USUAL_LIMIT);

  /** @throws Error after it has closed or released the connection */
  async function isOccupied(connection: Connection, timeoutMs: number): Promise<boolean> {
    if (performance.now() < (lockedUntil.get(connection) ?? 0)) return true;
    // The question waits behind a statement of the application, such as a COMMIT that is on its way.
    const isBusy = Boolean(Object(connection)._command);
    const silence = Promise.withResolvers<never>();
    const timer = scheduleTimeout(systemClock, timeoutMs, () => silence.reject(givenUp()));
    try {
      return await Promise.race([hasTransaction(connection), silence.promise]);
    } catch (error) {
      const { code = "" } = Object(error);
      // Closing would roll a transaction back, so only a useless connection is closed. An expired password stays with its session.
      const isUseless = code === "GIVEN_UP" ? !isBusy : isConnectionLost(error) || /MUST_CHANGE_PASSWORD/.test(code);
      if (isUseless) destroy(connection);
      else release(connection);
      throw error;
    } finally {
      timer.cancel();
    }
  }

  async function open(signal: AbortSignal, timeoutMs: number): Promise<Connection> {
    // The adapter keeps these connections meanwhile, because the pool would hand them out again.
    const occupied: Connection[] = [];
    let lost = 0;
    try {
      while (occupied.length === 0 || hasAnother(occupied.length)) {
        if (signal.aborted) throw givenUp();
        const now = Date.now();
        const connection = await take();
        askedAt.set(connection, now);
        try {
          if (!(await isOccupied(connection, timeoutMs))) return connection;
          occupied.push(connection);
        } catch (error) {
          if (!isConnectionLost(error) || ++lost > USUAL_LIMIT) throw error;
        }
      }
      throw coded(
        "OCCUPIED",
        "The application has left a transaction or LOCK TABLES on each free connection of the pool",
      );
    } finally {
      for (const connection of occupied.reverse()) release(connection);
    }
  }

  /**
   * The pool hands out the connection that was released last, and only so does `pool.query("ROLLBACK")` find its transaction.
   * So a connection that was released during the adapter's request stays the next one.
   */
  function end(connection: Connection): void {
    const free = pool._freeConnections;
    const isNewer = free?.length > 0 && free.get(free.length - 1).lastActiveTime >= Number(askedAt.get(connection));
    const next = isNewer ? free.pop() : undefined;
    release(connection);
    if (next) free.push(next);
  }

  return {
    address: socketPath ?? formatEndpoint({ host, port }),
    host: socketPath ? undefined : host,
    database,
    limit: connectionLimit || Number.POSITIVE_INFINITY,
    isBorrowed: true,
    open,
    avoid: (connection) => void lockedUntil.set(connection, performance.now() + LOCKED_MS),
    end,
    close() {},
  };
}
