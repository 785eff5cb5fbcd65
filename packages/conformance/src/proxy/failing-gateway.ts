import type { Socket } from "node:net";
import type { FaultProxy } from "./fault-proxy.js";
import { listen } from "./ports.js";

const RESPONSE = "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

/**
 * Runs `act` while the door responds to each HTTP request with 503, like a load balancer whose servers are down. It
 * closes the connections of other protocols. Opens the door afterwards.
 */
export async function behindFailingGateway<T>(door: FaultProxy, act: () => Promise<T>): Promise<T> {
  door.refuse();
  const sockets = new Set<Socket>();
  const gateway = await listen(door.port);
  gateway.on("connection", (socket: Socket) => {
    sockets.add(socket.on("error", () => {}));
    socket.once("data", (chunk) => {
      const [firstLine = ""] = chunk.toString("latin1").split("\r\n", 1);
      socket.end(firstLine.endsWith(" HTTP/1.1") ? RESPONSE : "");
    });
  });
  try {
    return await act();
  } finally {
    gateway.close();
    for (const socket of sockets) socket.destroy();
    await door.open();
  }
}
