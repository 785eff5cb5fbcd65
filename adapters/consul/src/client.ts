import { setMaxListeners } from "node:events";
import type { ClientRequest, IncomingMessage } from "node:http";
import { shownUrl } from "@rollcall/core/adapter";
import Consul from "consul";
import { MAX_RESPONSE_MIB, RESPONSE_TOO_LARGE } from "./failures.js";
import type { CheckedOptions, ConsulClient } from "./options.js";
import { TlsAgent } from "./tls-agent.js";

// An import of this module would also load the WebSocket client of Node.js, which slows the start.
const { Agent: HttpAgent } = process.getBuiltinModule("node:http");

/** The client for one agent or server. */
export interface Connection {
  readonly client: ConsulClient;
  /** Address of the agent for messages, without user name and password. */
  readonly server: string;
  /** Closes the sockets that wait for the next request. */
  closeIdle(): void;
  close(): void;
}

/** A connection for each URL, with the function that closes their sockets. */
export interface OpenClient {
  readonly connections: readonly Connection[];
  /** Aborts with `close`. */
  readonly closed: AbortSignal;
  close(): void;
}

/** Idle time after which the system sends TCP keep-alive probes. */
const TCP_KEEPALIVE_MS = 10_000;
/** How long the body of an error may take, in milliseconds. */
const ERROR_BODY_MS = 1_000;

/** Opens a client of its own for one session, so that its end can close every socket; or returns the given client. */
export function openClient(options: CheckedOptions): OpenClient {
  const life = new AbortController();
  setMaxListeners(0, life.signal);
  const connections = options.servers.urls.map((url) => connect(url, options));
  const close = () => {
    life.abort();
    for (const connection of connections) connection.close();
  };
  return { connections, closed: life.signal, close };
}

/** Opens no socket before the first request. */
function connect(given: string, { client, tls, namespace, auth }: CheckedOptions): Connection {
  if (client !== undefined) {
    correctRequests(client);
    return { client, server: "the agent of the given client", closeIdle() {}, close() {} };
  }
  const [, socketPath] = /^\s*unix:\/\/(.*\S)/is.exec(given) ?? [];
  const url = new URL(socketPath === undefined ? given : `${tls === undefined ? "http" : "https"}://localhost`);
  const base = url.href.replace(/\/+$/, "");
  const keepAlive = { keepAlive: true, keepAliveMsecs: TCP_KEEPALIVE_MS };
  const agent = url.protocol === "https:" ? new TlsAgent(keepAlive, tls) : new HttpAgent(keepAlive);
  const options = {
    baseUrl: `${base}/v1`,
    agent,
    ...(socketPath === undefined ? {} : { socketPath }),
    // The package has no option for a namespace.
    headers: {
      ...(namespace === undefined ? {} : { "x-consul-namespace": namespace }),
      ...(auth === undefined ? {} : { authorization: `Basic ${Buffer.from(auth).toString("base64")}` }),
    },
  };
  const own = new Consul(options);
  correctRequests(own);
  const server = socketPath === undefined ? shownUrl(url.href.replace(/\/$/, "")) : given;
  return {
    client: own,
    server,
    closeIdle() {
      for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
    },
    close: () => agent.destroy(),
  };
}

/** A request, as the extension hooks of the client see it. */
interface Exchange {
  transport: { request(options: Requested): ClientRequest };
  readonly res?: IncomingMessage;
  readonly err?: Error;
}

interface Extensible {
  _ext?(event: "onRequest" | "onResponse", extension: (request: Exchange, next: () => void) => void): void;
}

/** The options that the client passes to `http.request`. */
interface Requested {
  readonly hostname?: string;
}

const corrected = new WeakSet<object>();

/**
 * Works around four faults of the package `consul` with its extension hooks. It looks up an IPv6 address with the
 * brackets of the URL. It ignores the error of an answer whose connection is cut, so the request would hang until its
 * time-out. It reads a body of any size. And it drops the status of an error whose body it cannot read.
 */
function correctRequests(client: ConsulClient & Extensible): void {
  if (corrected.has(client)) return;
  corrected.add(client);
  client._ext?.("onRequest", (request, next) => {
    const { transport } = request;
    request.transport = {
      request({ hostname, ...options }) {
        const sent = transport.request({ ...options, ...(hostname && { hostname: hostname.replace(/^\[|\]$/g, "") }) });
        sent.on("response", (answer) => {
          answer.on("error", (error) => sent.emit("error", error));
          limitSize(answer);
          if (!isRefusal(answer)) return;
          const timer = setTimeout(() => answer.destroy(new Error("the body did not end")), ERROR_BODY_MS);
          answer.on("close", () => clearTimeout(timer));
        });
        return sent;
      },
    };
    next();
  });
  client._ext?.("onResponse", ({ err, res }, next) => {
    if (err && res && isRefusal(res) && !("response" in err)) Object.assign(err, { isResponse: true, response: res });
    next();
  });
}

function limitSize(response: IncomingMessage): void {
  let left = MAX_RESPONSE_MIB * 2 ** 20;
  response.on("data", ({ length }: Buffer) => {
    left -= length;
    if (left < 0) response.destroy(Object.assign(new Error("the body is too large"), { code: RESPONSE_TOO_LARGE }));
  });
}

/** Status 409 is the regular result of a transaction whose condition fails, and says nothing without its body. */
function isRefusal({ statusCode = 0 }: IncomingMessage): boolean {
  return statusCode >= 300 && statusCode !== 409;
}
