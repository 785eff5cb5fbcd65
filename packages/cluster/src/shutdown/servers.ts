import { Server } from "node:net";

// An import of this module would also load the WebSocket client of Node.js, which slows the start.
const { Server: HttpServer } = process.getBuiltinModule("node:http");

/** A Fastify instance. */
interface FastifyLike {
  readonly server: Server;
  close(): unknown;
}

/** A `Server` of Socket.IO. */
interface SocketIoLike {
  readonly engine: unknown;
  readonly sockets: unknown;
  close(): unknown;
}

/** A `WebSocketServer` of `ws`. */
interface WsLike {
  readonly clients: Iterable<{ close(code: number): void }>;
  close(): unknown;
}

/** What `gracefulShutdown` can close. A function stops accepting work, and resolves when its work has ended. */
export type ShutdownServer = Server | FastifyLike | SocketIoLike | WsLike | (() => unknown);

/** What one entry of the option `servers` does in each step. */
export interface Closing {
  /** The servers of Node.js below it, at this moment. */
  readonly servers?: () => readonly (Server | undefined)[];
  /** Asks the clients that stay connected to connect to another process. Called repeatedly. */
  readonly dismiss?: () => void;
  /** Stops accepting work. */
  readonly stop?: () => unknown;
  /** Called after the last request, while the node is still a member. */
  readonly afterRequests?: () => unknown;
  /** Called after the node has left. */
  readonly afterLeave?: () => unknown;
}

/** The close code of WebSockets for a server that goes down, from RFC 6455. */
const GOING_AWAY = 1001;

export const isServer = (server: unknown): boolean => closingOf(server as ShutdownServer) !== undefined;

/** Undefined for what is not a server. */
export function closingOf(server: ShutdownServer): Closing | undefined {
  // An application of express is a function, too.
  if (typeof server === "function") return "listen" in server ? undefined : { stop: server };
  if (isNodeServer(server)) return "timeout" in server ? { servers: () => [server] } : undefined;
  if (typeof Object(server).close !== "function") return undefined;
  if ("server" in server && isNodeServer(server.server)) return fastify(server);
  if ("sockets" in server && "of" in server) return socketIo(server);
  return "handleUpgrade" in server ? ws(server as WsLike) : undefined;
}

/** On Bun, a server of node:http is no server of node:net. */
export function isNodeServer(server: unknown): server is Server {
  return server instanceof Server || server instanceof HttpServer;
}

function fastify(app: FastifyLike & { readonly websocketServer?: WsLike; readonly io?: SocketIoLike }): Closing {
  // For `localhost`, Fastify listens on the other family of addresses with a second server.
  const bindings = Object.getOwnPropertySymbols(app).find(
    ({ description }) => description === "fastify.serverBindings",
  );
  return {
    servers: () => [app.server, ...((bindings && (Reflect.get(app, bindings) as Server[])) ?? [])],
    dismiss: () => {
      // The decorators of @fastify/websocket and fastify-socket.io.
      for (const plugin of [app.websocketServer, app.io]) if (plugin !== undefined) closingOf(plugin)?.dismiss?.();
    },
    // Its `onClose` hooks close pools that actors may need.
    afterLeave: () => app.close(),
  };
}

function socketIo(io: SocketIoLike & { readonly httpServer?: Server }): Closing {
  const engine = () => io.engine as { readonly clients: Record<string, { close(): void }> } | undefined;
  return {
    servers: () => [io.httpServer],
    // Clients connect again after their transport has closed, but not after `disconnectSockets()`.
    dismiss: () => {
      for (const client of Object.values(engine()?.clients ?? {})) client.close();
    },
    // `close()` also closes the adapter, through which the last requests and `disconnect` listeners emit.
    afterRequests: () => engine() && io.close(),
  };
}

function ws(server: WsLike & { readonly _server?: Server | null }): Closing {
  return {
    servers: () => [server._server ?? undefined],
    dismiss: () => {
      // Undefined with `clientTracking: false`.
      for (const client of server.clients ?? []) client.close(GOING_AWAY);
    },
    afterRequests: () => server.close(),
  };
}
