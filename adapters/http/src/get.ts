import { once } from "node:events";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { get as getHttps, type RequestOptions } from "node:https";
import { pipeline, type Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { limitedBody } from "@rollcall/core/adapter";

// An import of this module would also load the WebSocket client of Node.js, which slows the start.
const { get: getHttp } = process.getBuiltinModule("node:http");

/** A response of any status. */
export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Decompressed. Incomplete if it is longer than the limit, or if it is broken and the status is not 200. */
  readonly body: Buffer;
}

/** Enough of the body of an error for a message, in bytes. */
const ERROR_BYTES = 1_000;
/** How long the body of an error may take, in milliseconds. */
const ERROR_BODY_MS = 1_000;

/**
 * Makes one request on a connection of its own, so that no poll meets a connection that the server has just closed.
 *
 * @param maxBytes reading stops beyond it
 */
export async function get(url: URL, options: RequestOptions, maxBytes: number): Promise<Reply> {
  const request = (url.protocol === "https:" ? getHttps : getHttp)(url, { agent: false, ...options });
  let timer: NodeJS.Timeout | undefined;
  // An error after the response has begun also fails its body.
  request.on("error", () => {});
  try {
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const { headers, statusCode: status = 0 } = response;
    const isCompressed = /^(x-)?gzip$/i.test(headers["content-encoding"] ?? "") && status !== 304;
    const stream: Readable = isCompressed ? pipeline(response, createGunzip(), () => {}) : response;
    const chunks: Buffer[] = [];
    const limit = status === 200 ? maxBytes : ERROR_BYTES;
    if (status !== 200) timer = setTimeout(() => stream.destroy(), ERROR_BODY_MS);
    try {
      for await (const chunk of limitedBody<Buffer>(stream, limit)) chunks.push(chunk);
    } catch (error) {
      // The status and the headers of an error say more than the failure of its body.
      if (status === 200) throw error;
    }
    return { status, headers, body: Buffer.concat(chunks) };
  } finally {
    clearTimeout(timer);
    request.destroy();
  }
}
