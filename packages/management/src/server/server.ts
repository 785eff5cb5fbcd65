import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { ClusterError, type ClusterSystem } from "@rollcall/cluster";
import { formatEndpoint } from "@rollcall/core";
import { detached } from "@rollcall/core/internal";
import { endSignalOf } from "../end-signal.js";
import { handlerOf } from "./handler.js";
import { Management } from "./management.js";
import { type ManagementOptions, readManagementOptions } from "./options.js";

/** The default port of `managementServer`. IANA has assigned it to no service, and no system takes it by itself. */
export const MANAGEMENT_PORT = 7733;

/** How long the last answers may take when the server closes, in milliseconds. */
const LAST_ANSWERS_MS = 1_000;

/** Options of `managementServer`. */
export interface ManagementServerOptions extends Omit<ManagementOptions, "path"> {
  /** The address to listen on. Default `127.0.0.1`. */
  readonly host?: string | undefined;
  /** The port to listen on. 0 takes any free port. Default 7733. */
  readonly port?: number | undefined;
}

/** A server for the management of one node. */
export interface ManagementServer extends AsyncDisposable {
  /** `http://127.0.0.1:7733` */
  readonly url: string;
  /** Resolves when the server has closed, which takes at most a second. Idempotent. */
  close(): Promise<void>;
}

/**
 * Starts a server for the management of a node, on this machine alone by default. It closes when the system has ended.
 *
 * @throws ClusterError `INVALID_SETTING` or `BIND_FAILED`
 */
export async function managementServer(
  system: ClusterSystem,
  options: ManagementServerOptions = {},
): Promise<ManagementServer> {
  const { host = "127.0.0.1", port = MANAGEMENT_PORT, ...others } = options;
  const complete = readManagementOptions("managementServer", system, others, ["host", "port"]);
  // An import of this module would also load the WebSocket client of Node.js, which slows the start.
  const { createServer } = process.getBuiltinModule("node:http");
  const server = detached(() => createServer({ headersTimeout: 10_000, requestTimeout: 10_000 }));
  server.maxConnections = 1_000;
  // `gracefulShutdown` leaves it open for probes and metrics.
  Object.assign(server, { [Symbol.for("rollcall.outlivesNode")]: true });
  await listen(server, host, port);
  const { address, port: actual } = server.address() as AddressInfo;
  const management = new Management(system, { ...complete, advertisedPort: undefined });
  management.nodes.place ??= { port: complete.advertisedPort ?? actual, path: "" };
  server.on("request", handlerOf(management));
  let closed: Promise<void> | undefined;
  const ended = endSignalOf(system);
  const closeServer = () => {
    ended.removeEventListener("abort", closeServer);
    closed ??= end(server);
    return closed;
  };
  const close = () => {
    management.endStreams();
    return closeServer();
  };
  // The streams end by themselves then, after the last events.
  if (ended.aborted) void closeServer();
  else ended.addEventListener("abort", closeServer);
  return { url: `http://${formatEndpoint({ host: address, port: actual })}`, close, [Symbol.asyncDispose]: close };
}

async function listen(server: Server, host: string, port: number): Promise<void> {
  try {
    // Workers of node:cluster would share even a free port. A fixed one stays shared, for reloads that overlap.
    await once(server.listen({ host, port, exclusive: port === 0 }), "listening");
  } catch (cause) {
    const advice = "Choose another port, or 0 for any free one, with the option port.";
    const message = `managementServer cannot listen on ${host}:${port}: ${(cause as Error).message}. ${advice}`;
    throw new ClusterError("BIND_FAILED", message, { cause });
  }
}

function end(server: Server): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => server.closeAllConnections(), LAST_ANSWERS_MS);
    server.close(() => {
      clearTimeout(timer);
      resolve();
    });
  });
}
