import { withTimeout } from "@rollcall/core/adapter";
import type { Server } from "../server/server.js";
import type { Destination } from "../url/destination.js";
import { Cancellations } from "./cancellations.js";
import { Connections } from "./connections.js";
import type { Dialer } from "./login.js";
import type { Lane, Pipeline } from "./pipeline.js";
import type { Session, Sessions } from "./sessions.js";

/** For connections that are not `shared`. */
interface OwnOptions {
  /** Gives the pauses after a refused password, if other connections have the same login. */
  readonly backoffs?: () => Dialer["backoffs"];
  /** The most connections, without a pooler. At this limit, requests to a distant server share them. Default: none. */
  readonly limit?: number;
}

/**
 * Connects to the server of the option `url` when it is needed, for up to `max` requests at a time. The pool of `pg` can
 * neither try several hosts nor forget a caller that has given up.
 *
 * @param shared its owner ends them
 */
export function sessionsTo(
  server: Server,
  lane: Lane,
  max: number,
  shared?: Connections,
  { backoffs, limit }: OwnOptions = {},
): Sessions {
  const { clock, connectTimeoutMs } = server;
  const destination = server.destination as Destination;
  // The library has many files, so it is loaded before the first request.
  const library = import("pg");
  library.catch(() => {});
  const connections = shared ?? new Connections(1, server.ttlMs, limit);
  const { open, sockets } = connections;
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
    const late = () => new Error("All connections stayed busy");
    await withTimeout({ clock, timeoutMs, signal, late }, wait, passTurn);
  };
  const passTurn = () => {
    const [next] = waiting;
    if (!next) return void lent--;
    waiting.delete(next);
    next();
  };
  const logIn = async (signal: AbortSignal) => {
    const { Client } = await library;
    return open({ server, destination, sockets, backoffs: backoffs?.() ?? connections.backoffs, Client }, signal);
  };
  const leave = (pipeline: Pipeline) => {
    const { connection, isBroken, running } = pipeline;
    // A request to cancel could hit the statement of another user.
    if (--pipeline.users > 0) connections.serve(clock.now());
    else if (!isBroken && !running) connections.release(pipeline, clock.now());
    else {
      // Let the next request start during the cancellation, unless `max` cancellations are already in progress.
      const keepsTurn = cancellations.size >= max;
      cancellations.start(connection.client, connection.route, running, () => {
        connections.close(pipeline);
        if (keepsTurn) passTurn();
      });
      if (keepsTurn) return;
    }
    passTurn();
  };
  const lend = (pipeline: Pipeline, lentAt = clock.now()): Session => {
    if (pipeline.users > 1 && shared) connections.grow(server, lane, logIn);
    return {
      client: pipeline.connection.client,
      query: (request) => pipeline.send(request, clock),
      release: () => leave(pipeline),
      discard(running) {
        // Close the connections that were idle all this time. They may also be dead, and each would fail a request.
        if (running) connections.closeIdle(lentAt);
        else pipeline.isDiscarded = true;
        leave(pipeline);
      },
    };
  };

  return {
    uses: [],
    takeIdle() {
      const kept = lent < max ? connections.takeFree(lane, clock.now()) : undefined;
      if (kept) lent++;
      return kept && lend(kept);
    },
    async connect(signal) {
      await takeTurn(signal);
      return connections.take(server, lane, signal, logIn).then(lend, (error) => {
        passTurn();
        throw error;
      });
    },
    end: () => (shared === undefined ? connections.end(cancellations.end()) : cancellations.end()),
  };
}
