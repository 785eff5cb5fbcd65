/** Real servers on loopback, and a client that calls them as `http://orders`. */
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo, Server, Socket } from "node:net";
import { text } from "node:stream/consumers";
import { Agent, type Dispatcher } from "undici";
import { onTestFinished } from "vitest";
import { inMemoryDiscovery } from "../../../src/index.js";
import {
  balancer,
  type InstanceTotals,
  type UndiciInterceptorOptions,
  undiciInterceptor,
} from "../../../src/traffic/index.js";

/** @returns the address */
export async function serve(given: Server | RequestListener): Promise<string> {
  const server = typeof given === "function" ? createServer(given) : given;
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => sockets.add(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** No server listens on these ports, and the system never hands them out. */
export const REFUSING = ["127.0.0.1:2", "127.0.0.1:3", "127.0.0.1:4"] as const;

export const echo: RequestListener = (request, response) =>
  text(request).then(
    (body) => response.end(`${request.headers.host} ${body}`),
    () => {},
  );

/** @param instances in the order of their priority */
export function clientOf(
  instances: readonly string[],
  { agent = new Agent(), key }: { agent?: Dispatcher; key?: UndiciInterceptorOptions["key"] } = {},
) {
  const listing = instances.map((address, at) => {
    const [, host = "", port] = /^(.*):(\d+)$/.exec(address) ?? [];
    return { host, port: Number(port), metadata: { priority: String(key ? 0 : at) } };
  });
  const reports: string[] = [];
  const orders = balancer(inMemoryDiscovery(listing), { report: ({ message }) => reports.push(message) });
  const others = new Agent();
  onTestFinished(async () => {
    orders[Symbol.dispose]();
    await Promise.allSettled([agent.destroy(), others.destroy()]);
  });
  const dispatcher = others.compose(undiciInterceptor({ orders, "billing:443": orders }, { agent, key }));
  const total = (name: keyof InstanceTotals) => orders.explain().reduce((sum, { totals }) => sum + totals[name], 0);
  const load = () => orders.explain().reduce((sum, each) => sum + each.load, 0);
  const request = async (options: Partial<Dispatcher.RequestOptions> = {}) =>
    await (await dispatcher.request({ origin: "http://orders", path: "/", method: "POST", ...options })).body.text();
  return { agent, dispatcher, load, orders, reports, request, total };
}
