import type { Server } from "../server/server.js";
import type { Destination } from "../url/destination.js";
import { Cancellations } from "./cancellations.js";
import { Sockets } from "./dial.js";
import { failover } from "./failover.js";
import type { Connection } from "./login.js";
import { send } from "./requests.js";
import { hangUp, limited, type Session, type Sessions } from "./sessions.js";

/** An unused connection is closed after this time, before a firewall forgets it. */
const IDLE_MS = 10_000;

/** The connections to one server. Pools that share them keep their own limits, so that none can starve another. */
export class Connections {
  readonly sockets = new Sockets();
  readonly open = failover();
  /** With the time of their last use. */
  readonly idle = new Map<Connection, number>();

  close(connection: Connection): void {
    this.idle.delete(connection);
    hangUp(connection.client);
  }

  /** @param cancelled resolves when no statement runs any more */
  async end(cancelled?: Promise<unknown>): Promise<void> {
    for (const each of this.idle.keys()) this.close(each);
    await cancelled;
    await this.sockets.destroy();
  }
}

/**
 * Connects to the server of the option `url` when it is needed, with up to `max` connections. The pool of `pg` can
 * neither try several hosts nor forget a caller that has given up.
 *
 * @param shared its owner ends them
 */
export function sessionsTo(server: Server, max: number, shared?: Connections): Sessions {
  const { clock, connectTimeoutMs } = server;
  const destination = server.destination as Destination;
  // The library has many files, so it is loaded before the first request.
  const library = import("pg");
  library.catch(() => {});
  const connections = shared ?? new Connections();
  const { idle, open, sockets } = connections;
  const cancellations = new Cancellations(server);
  const waiting = new Set<() => void>();
  let lent = 0;

  const takeTurn = async (signal: AbortSignal) => {
    if (lent < max) return void lent++;
    const wait = (limit: AbortSignal) =>
      new Promise<void>((resolve) => {
        waiting.add(resolve);
        limit.addEventListener("abort", () => waiting.delete(resolve));
      });
    const timeoutMs = connectTimeoutMs * destination.hosts.length;
    await limited(clock, timeoutMs, signal, "Connection timeout", wait, passTurn);
  };
  const passTurn = () => {
    const [next] = waiting;
    if (!next) return void lent--;
    waiting.delete(next);
    next();
  };
  const close = (connection: Connection) => connections.close(connection);
  const reuse = () => {
    // The newest one, so that a second connection becomes idle.
    const kept = [...idle.keys()].at(-1);
    if (!kept) return undefined;
    idle.delete(kept);
    kept.socket.ref().setTimeout(0);
    return kept;
  };
  const connection = async (signal: AbortSignal) => {
    const kept = reuse();
    if (kept) return kept;
    const opened = await open({ server, destination, sockets, Client: (await library).Client }, signal);
    opened.client.on("error", () => idle.has(opened) && close(opened));
    opened.socket.on("timeout", () => close(opened));
    return opened;
  };
  const lend = (connection: Connection, lentAt = clock.now()): Session => ({
    client: connection.client,
    query: (request) => send(connection.client, request),
    release() {
      connection.socket.unref().setTimeout(IDLE_MS);
      idle.set(connection, clock.now());
      passTurn();
    },
    discard(running) {
      // Those that have not responded since may be dead, too, and each would cost a request.
      if (running) for (const [other, usedAt] of idle) if (usedAt <= lentAt) close(other);
      // The next request need not wait for a connection that is dead, unless callers give up faster than that ends.
      const keepsTurn = cancellations.size >= max;
      cancellations.start(connection.client, connection.route, running, () => {
        close(connection);
        if (keepsTurn) passTurn();
      });
      if (!keepsTurn) passTurn();
    },
  });

  return {
    uses: new Set(),
    takeIdle() {
      const kept = lent < max ? reuse() : undefined;
      if (kept) lent++;
      return kept && lend(kept);
    },
    async connect(signal) {
      await takeTurn(signal);
      return connection(signal).then(lend, (error) => {
        passTurn();
        throw error;
      });
    },
    end: () => (shared === undefined ? connections.end(cancellations.end()) : cancellations.end()),
  };
}
