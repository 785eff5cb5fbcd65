import { NO_TOKEN_IS_SET } from "../challenge.js";
import type { ManagementRequest } from "../http/exchange.js";
import { ManagementError } from "../management-error.js";
import { hasToken, READ_TOKEN_VARIABLE, TOKEN_HEADER, TOKEN_VARIABLE, type Token, tokenOf } from "./token.js";

/** Also as an IPv6 address, which is what a server that listens on `::` sees. */
const LOOPBACK_ADDRESS = /^(::1|(::ffff:)?127(\.\d{1,3}){3})$/i;
const LOOPBACK_HOST = /^(localhost|127(\.\d{1,3}){3}|\[::1\])(:\d{1,5})?$/i;

/**
 * Who may use a route. `all` needs no token. `read` needs either token, unless `requireToken` is false and the client is
 * on this machine. The others need the full token.
 */
export type Access = "all" | "read" | "values" | "change";

export interface AccessRules {
  readonly token: Token | undefined;
  readonly readToken: Token | undefined;
  /** Whether clients on this machine need the token to read, too. */
  readonly requireToken: boolean;
}

/** Headers that proxies add. Behind a proxy on this machine, all clients would seem to be on it. */
const FORWARDING = /^(forwarded|via|x-forwarded.*|x-(real|client|cluster-client)-ip|x-original-.*|(cf|true)-.*-ip)$/;

/** @throws ManagementError `UNAUTHORIZED` or `READ_ONLY` */
export async function requireAccess(access: Access, request: ManagementRequest, rules: AccessRules): Promise<void> {
  if (await hasAccess(access, request, rules)) return;
  const given = tokenOf(request);
  const isReader = access !== "read" && (await hasToken(given, rules.readToken));
  if (rules.token === undefined && (access !== "read" || rules.readToken === undefined)) {
    const message = `This node has no token that allows this. Set ${TOKEN_VARIABLE} or the option token first, and restart the node.`;
    const challenge = `Bearer realm="rollcall", ${NO_TOKEN_IS_SET}`;
    throw new ManagementError(isReader ? "READ_ONLY" : "UNAUTHORIZED", message, { "www-authenticate": challenge });
  }
  if (isReader) {
    const message = `This token only reads reports. Send that of the option token, or of ${TOKEN_VARIABLE}.`;
    throw new ManagementError("READ_ONLY", message);
  }
  const which =
    access === "read"
      ? `the node's ${READ_TOKEN_VARIABLE} or ${TOKEN_VARIABLE}, or of its option readToken or token`
      : `the node's ${TOKEN_VARIABLE}, or of its option token`;
  if (given !== undefined) {
    const message = `This node does not accept the token. Send the value of ${which}.`;
    const challenge = 'Bearer realm="rollcall", error="invalid_token"';
    throw new ManagementError("UNAUTHORIZED", message, { "www-authenticate": challenge });
  }
  const what = access === "change" ? "This request changes the cluster, so it needs" : "This request needs";
  const where = rules.requireToken ? ", also on the node's own machine" : "";
  const message = `${what} the header "Authorization: Bearer <token>" or "X-Rollcall-Token: <token>"${where}. The token is the value of ${which}.`;
  throw new ManagementError("UNAUTHORIZED", message, { "www-authenticate": 'Bearer realm="rollcall"' });
}

export async function hasAccess(access: Access, request: ManagementRequest, rules: AccessRules): Promise<boolean> {
  if (access === "all") return true;
  if (access === "read" && !rules.requireToken && isLocal(request)) return true;
  const given = tokenOf(request);
  return (await hasToken(given, rules.token)) || (access === "read" && (await hasToken(given, rules.readToken)));
}

/** Whether the client leaves `Authorization` to a proxy. After a 401, a browser would forget the password of that proxy. */
export function mayHaveProxyLogin({ headers }: ManagementRequest): boolean {
  return headers[TOKEN_HEADER] !== undefined;
}

/** Whether a request comes from a program on this machine, neither through a proxy nor from the page of another site. */
function isLocal({ address, headers, hosts, isOldHttp }: ManagementRequest): boolean {
  if (!isLoopbackAddress(address) || hosts.length === 0 || !hosts.every(isLoopbackHost)) return false;
  // nginx before 1.29.7 sends HTTP/1.0 to the server behind it by default, with no header that names the client.
  if (isOldHttp || Object.keys(headers).some((name) => FORWARDING.test(name))) return false;
  // Browsers say whether the page of another site or port has caused the request.
  return ["same-origin", "none", undefined].includes(headers["sec-fetch-site"]);
}

/** Whether the address of a peer belongs to this machine alone. */
function isLoopbackAddress(address: string | undefined): boolean {
  return address !== undefined && LOOPBACK_ADDRESS.test(address);
}

/**
 * Whether a `Host` header names this machine. A web site whose name resolves to 127.0.0.1 makes browsers send requests
 * from this machine, but with the name of that site.
 */
function isLoopbackHost(host: string): boolean {
  return LOOPBACK_HOST.test(host);
}
