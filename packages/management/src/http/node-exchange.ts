import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import {
  type ManagementAnswer,
  type ManagementRequest,
  pathBelow,
  readBody,
  STALL_MS,
  type StreamClient,
} from "./exchange.js";

/** How often a stream checks whether its server has begun to close, which waits for all requests, in milliseconds. */
const CHECK_SERVER_MS = 500;

/** What express and similar frameworks add to a request. */
export interface FrameworkRequest extends IncomingMessage {
  readonly body?: unknown;
  readonly originalUrl?: string;
}

/**
 * Reads a request of `node:http`, or of a framework based on it.
 *
 * @param prefix see {@link pathBelow}
 * @param given the body, if a framework has read it already
 */
export function readNodeRequest(
  request: FrameworkRequest,
  prefix: string,
  given: unknown = request.body,
): ManagementRequest {
  const { headers, method = "GET", socket, url = "/" } = request;
  const { host, path, query } = splitUrl(url);
  const fullPath = splitUrl(request.originalUrl ?? url).path;
  const authority = headers.host ?? (headers[":authority"] as string | undefined);
  return {
    method,
    path: pathBelow(prefix, path, fullPath),
    fullPath,
    query: new URLSearchParams(query),
    headers: flat(headers),
    hosts: [authority, host].filter((name) => name !== undefined),
    address: socket?.remoteAddress,
    localPort: socket?.localPort,
    isOldHttp: request.httpVersion === "1.0",
    body: () => (given === undefined ? readBody(request).then(String) : Promise.resolve(given)),
  };
}

/** Sends an answer. Resolves when all of it has been given to the connection. */
export async function sendNodeAnswer(
  request: IncomingMessage,
  response: ServerResponse,
  { body, headers, status }: ManagementAnswer,
): Promise<void> {
  const { connection, ...others } = headers;
  const isStream = typeof body === "function";
  response.writeHead(status, {
    ...others,
    ...(isStream ? {} : { "content-length": String(Buffer.byteLength(body)) }),
    // After a stream, an open connection would keep its server from closing. HTTP/2 has no such header.
    ...((isStream || connection === "close") && request.httpVersionMajor < 2 ? { connection: "close" } : {}),
  });
  if (request.method === "HEAD") response.end();
  else if (isStream) await stream(request, response, body);
  else response.end(body);
}

async function stream(
  request: IncomingMessage,
  response: ServerResponse,
  body: (client: StreamClient) => Promise<void>,
): Promise<void> {
  const gone = new AbortController();
  const { server } = request.socket as { readonly server?: { readonly listening?: boolean } };
  const check = setInterval(() => {
    if (server?.listening === false) gone.abort();
  }, CHECK_SERVER_MS);
  response.once("close", () => gone.abort());
  response.on("error", () => gone.abort());
  response.flushHeaders();
  try {
    await body({ gone: gone.signal, write: (text) => write(response, text) });
  } finally {
    clearInterval(check);
    response.end();
  }
}

function write(response: ServerResponse, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    if (response.destroyed || response.writableEnded) return reject(new Error("The client is gone."));
    if (response.write(text)) return resolve();
    const settle = (act: () => void) => () => {
      clearTimeout(stalled);
      response.off("drain", onDrain).off("close", onClose);
      act();
    };
    const onDrain = settle(resolve);
    const onClose = settle(() => reject(new Error("The client is gone.")));
    const stalled = setTimeout(() => response.destroy(), STALL_MS);
    response.once("drain", onDrain).once("close", onClose);
  });
}

/** The address of a request is a path, or absolute if it was sent as if to a proxy. */
function splitUrl(url: string): { readonly host: string | undefined; readonly path: string; readonly query: string } {
  const [, host, path = "/", query = ""] = /^(?:[a-z]+:\/\/([^/?#]*))?([^?#]*)\??([^#]*)/i.exec(url) ?? [];
  return { host, path: path === "" ? "/" : path, query };
}

function flat(headers: IncomingHttpHeaders): Record<string, string | undefined> {
  return Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name, Array.isArray(value) ? value.join(", ") : value]),
  );
}
