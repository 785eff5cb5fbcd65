import { Socket } from "node:net";
import { vi } from "vitest";
import type { Cleanup } from "./cleanup.ts";

/** Records the sockets that this process connects from now on, with TLS or without. For tests that run one by one. */
export function clientSockets(onEnd: Cleanup) {
  const connect = vi.spyOn(Socket.prototype, "connect");
  onEnd(() => connect.mockRestore());
  const all = () =>
    connect.mock.calls.map((values, index) => {
      // `net.connect` passes its arguments as one list.
      const [target] = (values as unknown[]).flat();
      return { port: Number(Object(target).port ?? target), socket: connect.mock.contexts[index] as Socket };
    });
  return {
    /** The ports that were dialled. */
    ports: () => all().map(({ port }) => port),
    /** The number of sockets to these ports that are not closed. */
    open: (...ports: number[]) => all().filter(({ port, socket }) => ports.includes(port) && !socket.destroyed).length,
  };
}
