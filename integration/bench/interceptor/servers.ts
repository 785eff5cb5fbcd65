/** The instances of the benchmark `interceptor`, all in one process. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

/** Starts so many servers on loopback, and resolves with their addresses. */
export async function listen(count: number): Promise<string[]> {
  const start = async () => {
    const server = createServer({ keepAliveTimeout: 600_000 }, (_, response) => response.end("ok"));
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  return await Promise.all(Array.from({ length: count }, start));
}
