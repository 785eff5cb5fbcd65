import { once } from "node:events";
import { Agent, createServer, get, type IncomingMessage, type RequestListener, type Server } from "node:http";
import { type AddressInfo, connect, type Server as NetServer, type Socket } from "node:net";
import { VirtualClock } from "@rollcall/testkit";
import { onTestFinished, vi } from "vitest";
import { type DiscoveryError, defineDiscovery, type ServiceInstance } from "../../src/index.js";
import { type AnnounceServerOptions, announceServer } from "../../src/traffic/index.js";

export async function listening(handle: RequestListener = (_, response) => response.end()): Promise<Server> {
  const server = createServer(handle).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, "listening");
  return server;
}

export const portOf = (server: NetServer) => (server.address() as AddressInfo).port;

/** Resolves with both ends of a connection, once the server has accepted it. */
export async function connectTo(server: NetServer): Promise<{ client: Socket; accepted: Socket }> {
  const client = connect(portOf(server), "127.0.0.1");
  onTestFinished(() => void client.destroy());
  const [accepted] = await once(server, "connection");
  return { client, accepted };
}

/** Sends a request on an open connection. Resolves with the beginning of the response. */
export async function ask(client: Socket, headers = ""): Promise<string> {
  client.write(`GET / HTTP/1.1\r\nhost: orders\r\n${headers}\r\n`);
  return String(await once(client, "data"));
}

export async function request(port: number): Promise<IncomingMessage> {
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  const [response] = await once(get({ host: "127.0.0.1", port, agent }), "response");
  return response.resume();
}

/** A registry whose registrations fail with `outage` while that is set. */
export function registry(hints = {}) {
  const clock = new VirtualClock();
  const state = {
    outage: undefined as DiscoveryError | undefined,
    listed: undefined as ServiceInstance | undefined,
    onWrite() {},
    lookup: async (): Promise<ServiceInstance[]> => [],
  };
  const write = async (self: ServiceInstance | undefined) => {
    state.onWrite();
    if (state.outage) throw state.outage;
    state.listed = self;
  };
  const registration = { renewMs: 5_000, register: write, update: write, unregister: () => write(undefined) };
  const discovery = defineDiscovery({
    name: "acme",
    clock,
    lookup: () => state.lookup(),
    addressHints: () => hints,
    registration,
  });
  const report = vi.fn();
  const announce = (server: NetServer, options: AnnounceServerOptions = {}) =>
    announceServer(server, discovery, { clock, report, ...options });
  return Object.assign(state, { announce, clock, discovery, report });
}
