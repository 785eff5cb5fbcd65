import type { Cluster } from "node:cluster";
import type { AddressInfo, Server, Socket } from "node:net";
import { type Endpoint, formatEndpoint } from "@rollcall/core";
import { ClusterError } from "../cluster-error.js";
import type { Logger } from "../logging/logger.js";
import { hostAddresses, isLoopback, net } from "./addresses.js";

interface Listening {
  readonly port: number;
  /** One server for each address. */
  readonly servers: readonly Server[];
}

/** How many random ports are tried until one is free on all addresses. */
const MAX_TRIES = 10;
/** Errors for an address of another machine. The name of a service can have the addresses of all its nodes. */
const ELSEWHERE: ReadonlySet<string | undefined> = new Set(["EADDRNOTAVAIL", "EAFNOSUPPORT", "EINVAL"]);

/** All addresses of the host, because other nodes may know any of them. @throws ClusterError `BIND_FAILED` */
export async function listen(at: Endpoint, onSocket: (socket: Socket) => void, logger: Logger): Promise<Listening> {
  const addresses = await hostAddresses(at.host).catch((cause) => {
    throw bindError(at, cause);
  });
  if (addresses.every(isLoopback) && !isLoopback(at.host)) {
    const advice = "set settings.node.bindHost to an address that they can reach, or to 0.0.0.0";
    logger.warn(
      { host: at.host, addresses },
      `the host is a loopback address here, so other machines cannot reach this node: ${advice}`,
    );
  }
  for (let tries = 1; ; tries++) {
    try {
      return await listenOnAll(addresses, at.port, onSocket);
    } catch (error) {
      const isTakenElsewhere = at.port === 0 && codeOf(error) === "EADDRINUSE";
      if (!isTakenElsewhere || tries === MAX_TRIES) throw error;
    }
  }
}

/** @param wanted the port; 0 for any free one */
async function listenOnAll(
  addresses: readonly string[],
  wanted: number,
  onSocket: (socket: Socket) => void,
): Promise<Listening> {
  const servers: Server[] = [];
  let port = wanted;
  let elsewhere: unknown;
  for (const host of addresses) {
    try {
      const server = await listenOn({ host, port }, onSocket);
      servers.push(server);
      port = (server.address() as AddressInfo).port;
    } catch (error) {
      if (!ELSEWHERE.has(codeOf(error))) {
        for (const server of servers) server.close();
        throw error;
      }
      elsewhere ??= error;
    }
  }
  if (servers.length === 0) throw elsewhere;
  return { port, servers };
}

function listenOn(at: Endpoint, onSocket: (socket: Socket) => void): Promise<Server> {
  const server = net.createServer(onSocket);
  return new Promise((resolve, reject) => {
    server.once("error", (cause: NodeJS.ErrnoException) => reject(bindError(at, cause)));
    // Exclusive, because the workers of node:cluster would otherwise share the port and its connections.
    server.listen({ host: at.host, port: at.port, exclusive: true }, () => {
      // Accepting a connection can fail without memory or file descriptors. The node that dialled tries again.
      server.removeAllListeners("error").on("error", () => {});
      resolve(server);
    });
  });
}

function codeOf(error: unknown): string | undefined {
  return ((error as Error).cause as NodeJS.ErrnoException | undefined)?.code;
}

const WORKERS =
  "each worker of node:cluster, as in PM2's cluster mode, is a node of its own and needs its own port: set " +
  "settings.node.port to 0 for any free one, or to a base plus cluster.worker.id";

function bindError(at: Endpoint, cause: NodeJS.ErrnoException): ClusterError {
  const hints: Record<string, string> = {
    EADDRINUSE: "another process uses the port: stop it, choose another settings.node.port, or 0 for any free one",
    EADDRNOTAVAIL: "this machine does not have the address: set settings.node.bindHost to one that it has, or 0.0.0.0",
    EACCES: "the port needs privileges: choose one above 1023",
    ENOTFOUND: "the name does not resolve on this machine: set settings.node.bindHost",
  };
  // Loaded only here, because loading it takes time.
  const { isWorker } = process.getBuiltinModule("node:cluster") as unknown as Cluster;
  const isShared = cause.code === "EADDRINUSE" && isWorker;
  const why = isShared ? WORKERS : (hints[cause.code ?? ""] ?? cause.message);
  return new ClusterError("BIND_FAILED", `Cannot listen on ${formatEndpoint(at)} (${cause.code}): ${why}.`, { cause });
}
