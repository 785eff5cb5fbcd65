/**
 * Keeps one connection of the application's pool between the reads of the cluster record. Otherwise those reads would wait
 * behind the application's queries, and a lock on one of its tables would stop all actors.
 */
import type { Clock, Timer } from "@rollcall/core";
import type { Connection, Source } from "./sources.js";

/** For so long, the connection waits for the next request. A member reads the record twice a second. */
const RESERVED_MS = 2_000;

/** The pools of which a connection is reserved. Several nodes on one pool, as in a test, would otherwise use it up. */
const withReserved = new WeakSet<object>();

/** @param pool the application's pool, from which `source` borrows */
export function reservingSource(source: Source, pool: object, clock: Clock): Source {
  let reserved: { readonly connection: Connection; readonly timer: Timer } | undefined;
  let isClosed = false;
  /** It has the application's table locks, so it has to go back to the pool for the `UNLOCK TABLES`. */
  let avoided: Connection | undefined;
  const take = () => {
    if (reserved === undefined) return undefined;
    const { connection, timer } = reserved;
    timer.cancel();
    reserved = undefined;
    withReserved.delete(pool);
    // The driver has removed a lost connection from its pool.
    return connection.stream.destroyed ? undefined : connection;
  };
  const giveBack = () => {
    const connection = take();
    if (connection) source.end(connection);
  };
  return {
    ...source,
    open: async (signal, timeoutMs) => take() ?? (await source.open(signal, timeoutMs)),
    avoid(connection) {
      avoided = connection;
      source.avoid?.(connection);
    },
    end(connection) {
      if (isClosed || connection === avoided || withReserved.has(pool)) return source.end(connection);
      withReserved.add(pool);
      reserved = { connection, timer: clock.schedule(RESERVED_MS, giveBack) };
    },
    close() {
      isClosed = true;
      giveBack();
    },
  };
}
