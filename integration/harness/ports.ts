import { once } from "node:events";
import { createServer, type ListenOptions, type Server } from "node:net";

/**
 * Below the range from which Linux takes ports for outgoing connections, which could otherwise take a chosen port.
 */
const FIRST = 10_081; // `fetch` refuses port 10080, and no higher one.
const LAST = 32_000;

/**
 * A free port of 127.0.0.1, reserved for this process as long as it lives. Other processes run tests at the same
 * time, and a restarted server needs its old port. For tests that need to know a port beforehand, or a port without a
 * server.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = FIRST + Math.floor(Math.random() * (LAST - FIRST));
    if ((await reserved(port)) && (await isFree(port))) return port;
  }
}

const given = new Set<number>();

/** The reservation works between processes on Linux, and within this process on other systems. */
async function reserved(port: number): Promise<boolean> {
  if (given.has(port)) return false;
  given.add(port);
  if (process.platform !== "linux") return true;
  // An abstract socket: its name is unique within the network namespace, and is released when the process ends.
  const reservation = await listening({ path: `\0rollcall-port-${port}` });
  reservation?.unref();
  return reservation !== undefined;
}

async function isFree(port: number): Promise<boolean> {
  const server = await listening({ port, host: "127.0.0.1" });
  if (server === undefined) return false;
  server.close();
  await once(server, "close");
  return true;
}

/** Undefined if the address is in use. */
async function listening(where: ListenOptions): Promise<Server | undefined> {
  const server = createServer().listen(where);
  try {
    await once(server, "listening");
    return server;
  } catch {
    return undefined;
  }
}
