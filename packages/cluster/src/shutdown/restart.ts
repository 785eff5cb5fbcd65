import type { AddressInfo } from "node:net";
import { sleep, systemClock } from "@rollcall/core";
import { isClusterError, type Logger } from "@rollcall/membership/internal";
import type { Stopping } from "../node/stopping.js";
import { stderrLogger } from "../stderr-logger.js";
import { isSurvivedWait } from "./ended-waits.js";
import { closingOf, isNodeServer, type ShutdownServer } from "./servers.js";

/** The pause after a node that has not started or has never been up, in milliseconds. */
const PAUSE_MS = 1_000;
/** Time for the program to open its servers itself after a new node has started, in milliseconds. */
const LISTEN_MS = 1_000;

/** The servers of earlier nodes. A server of Node.js has its TCP address, if it listened when its first node started. */
const earlierServers = new WeakMap<ShutdownServer, AddressInfo | undefined>();

/** Calls the option `restart` of `gracefulShutdown` after a node was downed, until a new node has started. */
export async function restartNode(
  restart: () => unknown,
  { logger, wasUp }: Pick<Stopping, "logger" | "wasUp">,
): Promise<void> {
  logger.info({}, "a new node starts in this process");
  for (let attempt = 1; ; attempt++) {
    if (attempt > 1 || !wasUp) await sleep(systemClock, PAUSE_MS);
    try {
      await restart();
      return;
    } catch (err) {
      // The new node has ended while the function waited for it, so its own shutdown decides what follows.
      if (Object(err).code === "SHUT_DOWN") return;
      if (!lacksAddress(err)) throw err;
      if (attempt === 1) logger.warn({ err }, "the new node waits until this machine has an address for it");
    }
  }
}

function lacksAddress(error: unknown): boolean {
  return isClusterError(error) && (error.code === "NO_ADDRESS" || Object(error.cause).code === "EADDRNOTAVAIL");
}

/**
 * Opens the servers that the previous node has closed, and that the program has created outside its function. A server
 * that began to listen after its first node had started gets only a warning, because the program may still open it.
 */
export async function reopenServers(
  servers: readonly ShutdownServer[],
  logger: Logger,
  closing: AbortSignal,
): Promise<void> {
  const reused = servers.filter((server) => typeof server !== "function" && earlierServers.has(server));
  for (const server of servers.filter((each) => !earlierServers.has(each))) {
    const address = isNodeServer(server) ? server.address() : null;
    earlierServers.set(server, address !== null && typeof address === "object" ? address : undefined);
  }
  if (reused.length === 0) return;
  await sleep(systemClock, LISTEN_MS, closing);
  if (closing.aborted) return;
  for (const server of reused) {
    const below = closingOf(server)?.servers?.() ?? [];
    if (below.some((each) => each?.listening)) continue;
    const address = earlierServers.get(server);
    if (isNodeServer(server) && address !== undefined) server.listen(address.port, address.address);
    else {
      logger.warn(
        { server: `servers[${servers.indexOf(server)}]` },
        "a server is still closed after the restart. Create it in the function of the option restart, or remove it from servers",
      );
    }
  }
}

/** Adds advice to an uncaught error of an ended node. Only the program may decide to survive such an error. */
export function explainUncaughtErrors(): void {
  process.off("uncaughtExceptionMonitor", explainUncaught).on("uncaughtExceptionMonitor", explainUncaught);
}

function explainUncaught(error: unknown): void {
  if (Object(error).code !== "SHUT_DOWN" || isSurvivedWait(error)) return;
  stderrLogger.error(
    {},
    "the program has used a node that has ended. With the option restart, catch SHUT_DOWN in timers, in requests and around the first call of the function",
  );
}
