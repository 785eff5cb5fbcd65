import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { ClientBus } from "../src/bus/client-bus.js";
import { openClient } from "../src/bus/open-client.js";

const INFO = `INFO ${JSON.stringify({ server_id: "x", version: "2.9.0", headers: true, max_payload: 1_000_000 })}\r\n`;
const context = { name: "nats(orders)", server: "the server", credentials: "no credentials" };

/** A server that answers, with the client's end of the connection. */
async function connected() {
  let serverSide: Socket | undefined;
  const server = createServer((socket) => {
    socket
      .on("error", () => {})
      .on("data", (data) => {
        if (data.includes("PING")) socket.write("PONG\r\n");
      });
    socket.write(INFO);
    serverSide = socket;
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const sockets: Socket[] = [];
  const note = (message: unknown) => void sockets.push((message as { socket: Socket }).socket);
  subscribe("net.client.socket", note);
  onTestFinished(() => void unsubscribe("net.client.socket", note));
  const servers = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { client } = await openClient({ servers, reconnect: false }, AbortSignal.timeout(60_000));
  return { client, serverSide: serverSide as Socket | undefined, clientSide: sockets[0] as Socket };
}

it("closing a connection that the server has just ended leaves no unhandled error", async () => {
  const { client, serverSide, clientSide } = await connected();
  const bus = new ClientBus({ client, own: true, context, all: "orders.>" }, { lost() {}, denied() {} });
  bus.subscribe("orders.>", () => {});
  const closed = new Promise<void>((resolve) => {
    // Both ends are closed, but the client does not know yet, and still sends its unsubscriptions.
    const end = clientSide.end.bind(clientSide);
    clientSide.end = () => {
      end();
      resolve(bus.close());
      return clientSide;
    };
  });
  serverSide?.end();
  await closed;
  // Unhandled socket errors occur one turn later and would fail the test run.
  await new Promise((resolve) => setImmediate(resolve));
  expect(clientSide.destroyed).toBe(true);
});
