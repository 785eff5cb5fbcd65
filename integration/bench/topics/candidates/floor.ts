import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import { connectTls, createTlsServer } from "../../lib/tls-sockets.ts";
import type { Candidate, Message } from "../candidate.ts";

/** Lines of JSON on a TLS socket to each subscriber, which counts them back. */
export const candidate: Candidate = {
  async connect(address) {
    /** The number of messages that each subscriber has received. */
    const counts = new Map<Socket, number>();
    const flushes: { readonly upTo: number; readonly resolve: () => void }[] = [];
    let waiting: string[] = [];
    let sent = 0;
    const server = createTlsServer((socket) => {
      counts.set(socket, 0);
      socket.on("error", () => {});
      socket.on("data", (chunk: Buffer) => {
        counts.set(socket, chunk.readUInt32BE(chunk.length - 4));
        const least = Math.min(...counts.values());
        while (flushes[0] !== undefined && flushes[0].upTo <= least) flushes.shift()?.resolve();
      });
      socket.write("!");
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    return {
      address: String((server.address() as AddressInfo).port),
      subscribe: (onMessage) => subscribe(Number(address), onMessage),
      publish: (message) => void waiting.push(`${JSON.stringify(message)}\n`),
      flush() {
        const all = waiting.join("");
        sent += waiting.length;
        waiting = [];
        for (const socket of counts.keys()) socket.write(all, "latin1");
        return new Promise<void>((resolve) => flushes.push({ upTo: sent, resolve }));
      },
    };
  },
};

async function subscribe(port: number, onMessage: (message: Message) => unknown): Promise<void> {
  const socket = connectTls(port).on("error", () => {});
  await once(socket, "data");
  let rest = "";
  let count = 0;
  socket.on("data", (chunk: Buffer) => {
    const lines = (rest + chunk.toString("latin1")).split("\n");
    rest = lines.pop() as string;
    for (const line of lines) onMessage(JSON.parse(line));
    count += lines.length;
    const answer = Buffer.allocUnsafe(4);
    answer.writeUInt32BE(count);
    socket.write(answer);
  });
}
