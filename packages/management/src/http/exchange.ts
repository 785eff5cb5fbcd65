import { limitedBody, unicodeEscapes } from "@rollcall/core/internal";
import { ManagementError } from "../management-error.js";

/** Maximum length of a report that is indented, in characters. */
const MAX_INDENTED = 100_000;

/** Characters that control terminals or the direction of text. `JSON.stringify` leaves them as they are. */
const CONTROLS = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** A request, from any server. */
export interface ManagementRequest {
  readonly method: string;
  /** The path below the prefix: `/members`. Empty if the request is for another path. */
  readonly path: string;
  /** The whole path, from which the handler or a framework has removed a prefix. */
  readonly fullPath: string;
  readonly query: URLSearchParams;
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  /** The hosts that the request names: in its `Host` header, and in its address if that is absolute. */
  readonly hosts: readonly string[];
  /** The IP address of the peer. Undefined if it is unknown, or no IP address. */
  readonly address: string | undefined;
  /** The port at which the request has arrived, if the server says so. */
  readonly localPort?: number | undefined;
  /** Whether the request was sent with HTTP/1.0, as some proxies do. */
  readonly isOldHttp: boolean;
  /** The body as text, or the object that the framework made of it. */
  body(): Promise<unknown>;
}

/** The answer to a request. */
export interface ManagementAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** A function writes the body while it is sent. */
  readonly body: string | ((client: StreamClient) => Promise<void>);
}

/** The client of an answer that is sent in parts. */
export interface StreamClient {
  /** Aborts when the client is gone, or its server closes. */
  readonly gone: AbortSignal;
  /** Resolves when the client can take more. Ends the connection of a client that takes nothing for 30 s. */
  write(text: string): Promise<void>;
}

/**
 * The path below a prefix, or an empty text if the request is for another path.
 *
 * @param paths as the handler and the client see it. Express removes the prefix under which it mounts a handler
 */
export function pathBelow(prefix: string, ...paths: readonly string[]): string {
  const path = paths.find((each) => each === prefix || each.startsWith(`${prefix}/`));
  return path === undefined ? "" : path.slice(prefix.length) || "/";
}

/** How long a client may take nothing before its connection ends, in milliseconds. */
export const STALL_MS = 30_000;

/** Maximum size of a body, in bytes. */
const MAX_BODY_BYTES = 16 * 1024;

/** @throws ManagementError `TOO_LARGE`, without reading the rest of the body */
export async function readBody(body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<Buffer> {
  const tooLarge = () =>
    new ManagementError("TOO_LARGE", `The body is larger than ${MAX_BODY_BYTES} bytes.`, { connection: "close" });
  const parts: Buffer[] = [];
  for await (const part of limitedBody(body, MAX_BODY_BYTES, tooLarge)) parts.push(Buffer.from(part));
  return Buffer.concat(parts);
}

/**
 * Formats a report. Names that users chose can contain anything, so characters that a terminal would act on are
 * escaped.
 *
 * @param readable adds line breaks and indentation to a short report. In a long one, a user's value that is wide and deep
 *   would grow by the factor of its depth
 */
export function toJson(report: object, readable = false): string {
  const compact = JSON.stringify(report);
  const text = readable && compact.length <= MAX_INDENTED ? JSON.stringify(report, undefined, 2) : compact;
  return text.replace(CONTROLS, unicodeEscapes);
}
