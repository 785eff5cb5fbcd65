import { once } from "node:events";
import { createServer, type Server } from "node:net";

/** Below the range from which systems take ports for outgoing connections, which could take the port of a closed proxy. */
const FIRST_PORT = 10_081; // `fetch` refuses port 10080, and no higher one.
const LAST_PORT = 32_000;

const reserved = new Set<number>();

export async function listen(port: number): Promise<Server> {
  // Half-open, so that a link can forward the end of the data after the data itself.
  const server = createServer({ allowHalfOpen: true }).listen(port, "127.0.0.1");
  await once(server, "listening");
  return server.unref();
}

/**
 * Listens on a free port, which no other proxy takes until `release` is called. A proxy that refuses does not listen, so
 * its port would look free.
 */
export async function listenOnReservedPort(): Promise<{ listener: Server; port: number; release: () => void }> {
  for (;;) {
    const port = FIRST_PORT + Math.floor(Math.random() * (LAST_PORT - FIRST_PORT));
    const release = await reserve(port);
    if (release === undefined) continue;
    try {
      return { listener: await listen(port), port, release };
    } catch (error) {
      release();
      if (!["EADDRINUSE", "EACCES"].includes(Object(error).code)) throw error;
    }
  }
}

/**
 * Undefined if the port is reserved already. On Linux, that also holds between processes, because the name of an abstract
 * socket is unique within the network namespace. Without such sockets, it holds within this process.
 */
async function reserve(port: number): Promise<(() => void) | undefined> {
  if (reserved.has(port)) return undefined;
  reserved.add(port);
  const socket = createServer().unref();
  const release = () => {
    reserved.delete(port);
    socket.close();
  };
  if (process.platform !== "linux") return release;
  try {
    await once(socket.listen(`\0rollcall-port-${port}`), "listening");
  } catch (error) {
    if (Object(error).code === "EADDRINUSE") return void release();
  }
  return release;
}
