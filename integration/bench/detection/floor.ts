/**
 * The least work that detects a killed process: a full mesh of TCP connections, where the system reports each closed
 * one. It cannot tell a broken connection from a dead process, and does not detect a stopped one.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { Observer } from "./candidate.ts";

const HELLO_BYTES = 4;

export async function start(contacts: readonly number[], size: number, observer: Observer): Promise<number> {
  const known = new Set<number>();
  const server = createServer((socket) => greet(socket)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const greet = (socket: Socket) => {
    let peer: number | undefined;
    const hello = Buffer.alloc(HELLO_BYTES);
    hello.writeUInt32BE(port);
    socket.write(hello);
    socket.on("data", (chunk: Buffer) => {
      peer = chunk.readUInt32BE(0);
      known.add(peer);
      if (known.size === size - 1) observer.whole();
    });
    socket.on("error", () => {});
    socket.on("close", () => {
      if (peer !== undefined) observer.lost(peer);
    });
  };
  for (const contact of contacts) greet(connect(contact, "127.0.0.1"));
  return port;
}
