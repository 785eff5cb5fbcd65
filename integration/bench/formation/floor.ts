/**
 * The least work that forms a cluster: each node knows all addresses, dials the nodes before it with TLS, and sends its name.
 * There is no discovery, authentication or membership. On request it also pings the others in turn and answers pings,
 * which is the least cost of failure detection.
 */
import type { Socket } from "node:net";
import { connectTls, createTlsServer } from "../lib/tls-sockets.ts";
import type { BenchNode, Setup } from "./candidate.ts";

const RETRY_MS = 2;
const HELLO_BYTES = 4;
/** The size of Rollcall's ping, including headers. */
const PING = Buffer.alloc(26);
const ACK = Buffer.alloc(13);

const known = new Set<number>();
let sent = 0;

export const node: BenchNode = {
  onChange: () => {},
  known: () => known.size,
  up: () => known.size,
  losses: () => 0,
  traffic: () => ({ bytes: sent, frames: sent / HELLO_BYTES, connections: known.size - 1 }),
  async start({ ports, index, pingMs }: Setup) {
    known.add(index);
    const sockets: Socket[] = [];
    const hello = Buffer.alloc(HELLO_BYTES);
    hello.writeUInt32BE(index);
    const greet = (socket: Socket) => {
      socket.setNoDelay(true);
      socket.write(hello);
      sent += HELLO_BYTES;
      sockets.push(socket);
      socket.on("data", (chunk: Buffer) => {
        if (chunk.length === PING.length) socket.write(ACK);
        if (chunk.length !== HELLO_BYTES) return;
        known.add(chunk.readUInt32BE(0));
        node.onChange();
      });
      socket.on("error", () => {});
    };
    const dial = (port: number) => {
      const socket = connectTls(port);
      socket.once("error", () => setTimeout(() => dial(port), RETRY_MS));
      socket.once("secureConnect", () => greet(socket));
    };
    await new Promise<void>((resolve) => createTlsServer(greet).listen(ports[index], "127.0.0.1", resolve));
    for (const port of ports.slice(0, index)) dial(port);
    if (pingMs === undefined) return;
    let next = index;
    setTimeout(() => setInterval(() => sockets[next++ % sockets.length]?.write(PING), pingMs), Math.random() * pingMs);
  },
};
