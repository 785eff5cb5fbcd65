import type { IncomingMessage, ServerResponse } from "node:http";
import type { ClusterSystem } from "@rollcall/cluster";
import { disown } from "@rollcall/core/internal";
import type { ManagementRequest } from "../http/exchange.js";
import { readFetchRequest, toResponse } from "../http/fetch-exchange.js";
import { readNodeRequest, sendNodeAnswer } from "../http/node-exchange.js";
import { Management } from "./management.js";
import { type ManagementOptions, readManagementOptions } from "./options.js";
import { isOurs } from "./routes.js";

/** Answers requests to the management of a node, in any server. */
export interface ManagementHandler {
  /** For `node:http`, express and other frameworks with the same arguments. */
  (request: IncomingMessage, response: ServerResponse, next?: (error?: unknown) => void): void;
  /** For a route of fastify. */
  (request: FastifyRequestLike, reply: FastifyReplyLike): void;
  /** For servers with the Fetch API. Without the client's address, all reports need the token. */
  (request: Request, client?: FetchClient): Promise<Response>;
}

/** The part of a request of fastify that is used. */
export interface FastifyRequestLike {
  readonly raw: IncomingMessage;
  readonly body?: unknown;
}

/** The part of a reply of fastify that is used. */
export interface FastifyReplyLike {
  readonly raw: ServerResponse;
  hijack(): unknown;
}

/** What a request of the Fetch API does not say of its client. */
export interface FetchClient {
  /** The IP address of the peer, from the server and not from a header. */
  readonly address?: string | undefined;
}

type Arguments =
  | [request: IncomingMessage, response: ServerResponse, next?: (error?: unknown) => void]
  | [request: FastifyRequestLike, reply: FastifyReplyLike]
  | [request: Request, client?: FetchClient];

/**
 * Creates a function that answers requests to the management of a node. Mount it in the server of the application.
 * That server has visitors, so all reports need a token, also on the same machine. `/ready` and `/live` need none.
 *
 * The handler also responds while the node is not up. It ends its streams when the server or the system closes. Its
 * JSON has line breaks unless the client asks for `application/json`. Its page loads nothing from other servers.
 *
 * @throws ClusterError `INVALID_SETTING`
 */
export function managementHandler(system: ClusterSystem, options: ManagementOptions = {}): ManagementHandler {
  return handlerOf(new Management(system, readManagementOptions("managementHandler", system, options)));
}

export function handlerOf(management: Management): ManagementHandler {
  const { path: prefix } = management.options;
  const answerNode = (read: ManagementRequest, request: IncomingMessage, response: ServerResponse): void => {
    const sent = management.answer(read).then((answer) => sendNodeAnswer(request, response, answer));
    // The application has answered the request already, or its connection is broken.
    disown(sent, () => response.destroy());
  };
  const handle = (...args: Arguments): unknown => {
    if (isFetch(args)) {
      const [request, client] = args;
      const read = readFetchRequest(request, prefix, client?.address);
      return management.answer(read).then((answer) => toResponse(request, answer));
    }
    if (isFastify(args)) {
      const [{ body, raw }, reply] = args;
      reply.hijack();
      return answerNode(readNodeRequest(raw, prefix, body), raw, reply.raw);
    }
    const [request, response, next] = args;
    const read = readNodeRequest(request, prefix);
    if (next !== undefined && !isOurs(read)) return next();
    return answerNode(read, request, response);
  };
  return handle as ManagementHandler;
}

function isFetch(args: Arguments): args is [Request, FetchClient?] {
  return typeof (args[0] as Request).headers?.get === "function";
}

function isFastify(args: Arguments): args is [FastifyRequestLike, FastifyReplyLike] {
  return "raw" in args[0];
}
