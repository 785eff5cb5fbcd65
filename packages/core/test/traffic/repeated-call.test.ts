import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { defineDiscovery } from "../../src/index.js";
import { balancer, type Target } from "../../src/traffic/index.js";

/** Without a listener, the port is closed again. */
async function listen(listener?: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  if (listener) onTestFinished(() => void server.close());
  else await server[Symbol.asyncDispose]();
  return port;
}

async function attemptsOf(instances: string[], work: (target: Target) => Promise<unknown>): Promise<number> {
  using orders = balancer(defineDiscovery({ name: "orders", lookup: async () => instances }));
  let attempts = 0;
  const counted = (target: Target) => {
    attempts++;
    return work(target);
  };
  await expect(orders.call(counted)).rejects.toThrow();
  return attempts;
}

const post = ({ address }: Target) => fetch(`http://${address}/`, { method: "POST" });

it.for(["127.0.0.1", "localhost"])("a POST to %s is not repeated if it redirects to a closed port", async (host) => {
  const location = `http://127.0.0.1:${await listen()}/`;
  const redirect: RequestListener = (_, response) => void response.writeHead(303, { location }).end();
  expect(await attemptsOf([`${host}:${await listen(redirect)}`, `${host}:${await listen(redirect)}`], post)).toBe(1);
});

it.for(["127.0.0.1", "localhost"])("a POST is repeated if the instance at %s refuses the connection", async (host) => {
  expect(await attemptsOf([`${host}:${await listen()}`, `${host}:${await listen()}`], post)).toBe(2);
});

// The messages are those of `lib/internal/errors.js` in Node.js, `onConnectTimeout` in undici, and node-fetch.
it.for([
  ["localhost", "ECONNREFUSED", "connect ECONNREFUSED 192.0.2.1:PORT", 1],
  ["::1", "ECONNREFUSED", "connect ECONNREFUSED ::1:PORT", 2],
  [
    "192.0.2.1",
    "ECONNREFUSED",
    "request to http://192.0.2.1:PORT/ failed, reason: connect ECONNREFUSED 192.0.2.2:PORT",
    1,
  ],
  [
    "192.0.2.1",
    "UND_ERR_CONNECT_TIMEOUT",
    "Connect Timeout Error (attempted address: 192.0.2.1:PORT, timeout: 10ms)",
    2,
  ],
  [
    "192.0.2.1",
    "UND_ERR_CONNECT_TIMEOUT",
    "Connect Timeout Error (attempted address: 192.0.2.2:PORT, timeout: 10ms)",
    1,
  ],
  ["localhost", "UND_ERR_CONNECT_TIMEOUT", "Connect Timeout Error (attempted addresses: ::1:PORT, 127.0.0.1:PORT)", 2],
  ["192.0.2.1", "UND_ERR_CONNECT_TIMEOUT", "Connect Timeout Error", 1],
  ["Orders.example", "ENOTFOUND", "getaddrinfo ENOTFOUND orders.example", 2],
  ["orders.example", "ENOTFOUND", "getaddrinfo ENOTFOUND login.example", 1],
] as const)("a call to %s that fails with %s, %j, is made %i times", async ([host, code, message, attempts]) => {
  const syscall = code === "ENOTFOUND" ? "getaddrinfo" : undefined;
  const fail = ({ port }: Target) =>
    Promise.reject(Object.assign(new Error(message.replaceAll("PORT", String(port))), { code, syscall }));
  const instances = [1, 2].map((port) => `${host.includes(":") ? `[${host}]` : host}:${port}`);
  expect(await attemptsOf(instances, fail)).toBe(attempts);
});

it.for([
  ["connect", {}, 2],
  ["secureConnect", {}, 2],
  ["response", {}, 1],
  ["connect", { redirectUrls: ["http://192.0.2.1/"] }, 1],
  ["connect", { retryCount: 1 }, 1],
] as const)(
  "a call that got times out in the phase %s, after %j, is made %i times",
  async ([event, request, attempts]) => {
    const fail = ({ address }: Target) => {
      const details = { code: "ETIMEDOUT", event, request, options: { url: new URL(`http://${address}/`) } };
      return Promise.reject(Object.assign(new Error(`Timeout awaiting '${event}'`), details));
    };
    expect(await attemptsOf(["192.0.2.1:1", "192.0.2.1:2"], fail)).toBe(attempts);
  },
);

it.for([0, 1])("the only instance that can be reached gets all attempts, beside %i others", async (others) => {
  let requests = 0;
  const ports = [await listen((_, response) => void response.writeHead(++requests < 3 ? 503 : 200).end())];
  if (others > 0) ports.push(await listen());
  using orders = balancer(
    defineDiscovery({ name: "orders", lookup: async () => ports.map((port) => `127.0.0.1:${port}`) }),
  );
  const work = async (target: Target) => (await post(target)).ok || Promise.reject(new Error("503"));
  expect(await orders.call(work, { attempts: 3 })).toBe(true);
});
