import { Socket } from "node:net";
import type { Client, Pool, PoolClient } from "pg";
import { closed } from "./dial.js";

/** Takes a connection from a pool. If the signal aborts, also later, the connection goes back to the pool. */
export type CheckOut = (signal: AbortSignal) => Promise<PoolClient>;

/** The pools with a connection attempt that was given up, and goes on. */
const connecting = new WeakSet<Pool>();

/**
 * Returns a function that takes a connection from the pool of the application, which cannot forget a request.
 *
 * The next caller takes over a request that was given up in the pool's queue, so that the queue stays short. A connection
 * attempt has no timeout by default, and may hang long after an outage. So only one that was given up goes on, for a
 * server that is merely slow, and no caller waits for it.
 */
export function checkOutsFrom(pool: Pool): CheckOut {
  const givenUp = new Set<Promise<PoolClient>>();
  /** Resolves when the pool has room again. A request from its queue would connect unnoticed. */
  let freed: Promise<unknown> | undefined;
  const leaveQueued = (request: Promise<PoolClient>) => {
    givenUp.add(request);
    request.then(
      (client) => givenUp.delete(request) && client.release(),
      () => givenUp.delete(request),
    );
  };
  const leaveConnecting = (request: Promise<PoolClient>, client: Client) => {
    const ended = Promise.allSettled([request.then((connected) => connected.release())]);
    if (!connecting.has(pool)) {
      connecting.add(pool);
      void ended.then(() => connecting.delete(pool));
    } else if (client.connection?.stream instanceof Socket && !client.connection.stream.destroyed) {
      client.connection.stream.destroy();
      freed = closed(client.connection.stream);
    }
  };
  return async (signal) => {
    if (freed !== undefined) await freed;
    signal.throwIfAborted();
    const { totalCount, waitingCount } = pool;
    const [request = pool.connect()] = waitingCount === 0 ? [] : givenUp;
    givenUp.delete(request);
    // The pool has no public way to a client that is still connecting.
    const created: Client | undefined =
      pool.totalCount > totalCount ? Reflect.get(pool, "_clients")?.at(-1) : undefined;
    signal.addEventListener("abort", () => (created ? leaveConnecting(request, created) : leaveQueued(request)));
    return request;
  };
}
