/** How a server of Node.js ends, without failing a call that it could have served. */
import type { Clock } from "../runtime/clock.js";
import { DRAINING } from "./draining.js";
import type { Closing } from "./shutdown.js";

/** A server of `node:http`, `node:https`, `node:http2` or `node:net`. */
export interface NodeServer {
  address(): { readonly address: string; readonly port: number } | string | null;
  close(done: (error?: Error) => void): unknown;
  closeIdleConnections?(): void;
  closeAllConnections?(): void;
  once(event: "close" | "listening" | symbol, listener: () => void): unknown;
  listenerCount(event: "request"): number;
  prependListener(event: "session" | "stream", listener: () => void): unknown;
  prependListener(event: "connection" | "secureConnection", listener: (socket: NodeSocket) => void): unknown;
  prependListener(
    event: "request",
    listener: (
      request: { readonly httpVersionMajor: number },
      response: { setHeader(name: string, value: string): unknown },
    ) => void,
  ): unknown;
}

interface NodeSocket {
  readonly writableLength: number;
  destroy(): unknown;
  once(event: "close", listener: () => void): unknown;
}

/** What an open connection carries. It is `new` until its first request of HTTP/1, or its session of HTTP/2. */
interface Connection {
  readonly openedAt: number;
  kind: "new" | "http1" | "http2";
}

/** How long the first request of a connection is awaited, in milliseconds. Browsers open some that they never use. */
const FIRST_REQUEST_MS = 1_000;

/** Call this early, because it knows only the sessions of HTTP/2 that begin afterwards. */
export function closingOf(server: NodeServer, clock: Clock): Closing {
  const connections = watchConnections(server, clock);
  /** Node.js takes a connection for idle before its first request, and while it sends a response that has ended. */
  const onlySeemsIdle = ([socket, { kind, openedAt }]: [NodeSocket, Connection]) =>
    kind === "new" ? clock.now() - openedAt < FIRST_REQUEST_MS : kind === "http1" && socket.writableLength > 0;
  return {
    beginDrain(onCall) {
      // The first listener for requests would turn on the compatibility layer of an HTTP/2 server that uses streams.
      if (server.listenerCount("request") === 0) return void server.prependListener("stream", onCall);
      server.prependListener("request", (request, response) => {
        onCall();
        // A client of DNS or of a proxy for TCP chooses another server only for a new connection.
        if (request.httpVersionMajor === 1) response.setHeader("connection", "close");
      });
    },
    close(done) {
      // `close` of Node.js calls this method.
      const { closeIdleConnections } = server;
      if (closeIdleConnections) server.closeIdleConnections = () => {};
      server.close(done);
      if (closeIdleConnections) server.closeIdleConnections = closeIdleConnections;
    },
    closeIdle() {
      if (!connections.entries().some(onlySeemsIdle)) server.closeIdleConnections?.();
    },
    // Upgraded connections stay, so that the program can close its WebSockets with a code.
    cancelCalls() {
      // A server of HTTP/2 with `allowHTTP1` lacks the second method, but tracks its connections as one of HTTP/1 does.
      if (server.closeIdleConnections && !server.closeAllConnections) {
        process.getBuiltinModule("node:http").Server.prototype.closeAllConnections.call(server);
      } else server.closeAllConnections?.();
      // This destroys the session, too. The session's own `destroy` would wait for the client to close its side.
      for (const [socket, { kind }] of connections) if (kind === "http2") socket.destroy();
    },
    onClosed: (listener) => void server.once("close", listener),
    onDraining: (listener) => void (Reflect.has(server, DRAINING) ? listener() : server.once(DRAINING, listener)),
  };
}

function watchConnections(server: NodeServer, clock: Clock): ReadonlyMap<NodeSocket, Connection> {
  const connections = new Map<NodeSocket, Connection>();
  const connectionOf = (socket: NodeSocket) =>
    connections.getOrInsertComputed(socket, () => {
      socket.once("close", () => connections.delete(socket));
      return { openedAt: clock.now(), kind: "new" };
    });

  let latest: Connection | undefined;
  server.prependListener("setSecureContext" in server ? "secureConnection" : "connection", (socket) => {
    latest = connectionOf(socket);
  });
  // A session hides its socket, but Node.js emits it during the event of that socket.
  server.prependListener("session", () => {
    if (latest) latest.kind = "http2";
  });

  // `gracefulShutdown` reads the same channel. It also shows connections from before the announcement.
  const requests = process.getBuiltinModule("node:diagnostics_channel").channel("http.server.request.start");
  const onRequest = (message: unknown) => {
    const { server: receiver, socket } = message as { server: unknown; socket: NodeSocket };
    if (receiver === server) connectionOf(socket).kind = "http1";
  };
  requests.subscribe(onRequest);
  server.once("close", () => requests.unsubscribe(onRequest));
  return connections;
}
