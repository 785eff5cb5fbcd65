import type { ErrorReport } from "@rollcall/management";
import { DEFAULT_PORT } from "./management-url.js";
import { PROXY_VARIABLE } from "./proxy-login.js";

const START = "Start managementServer(system) or mount managementHandler(system) in the program of the node";
const NOT_HTTP = `does not speak HTTP. Nodes have a port of their own for their management, ${DEFAULT_PORT} by default`;

/** Messages for errors of connections, by their code. `HOST` stands for the host and the port. */
const ADVICE: Readonly<Record<string, string>> = {
  ECONNREFUSED: `No server listens at HOST. ${START}, or give its address with --url.`,
  ENOTFOUND: "The name of HOST does not exist. Check --url.",
  EAI_AGAIN: "The name of HOST cannot be resolved now. Check --url and the DNS server.",
  EHOSTUNREACH: "There is no route to HOST. Check --url and the network.",
  ENETUNREACH: "There is no route to HOST. Check --url and the network.",
  ETIMEDOUT: "HOST does not respond. Check --url, and whether a firewall drops the packets.",
  ECONNRESET: `HOST ${NOT_HTTP}. If it uses TLS, begin the address with https://.`,
  EPROTO: "HOST does not speak TLS. Begin the address with http://.",
  ERR_SSL_WRONG_VERSION_NUMBER: "HOST does not speak TLS. Begin the address with http://.",
  ERR_SSL_PACKET_LENGTH_TOO_LONG: "HOST does not speak TLS. Begin the address with http://.",
  ERR_TLS_CERT_ALTNAME_INVALID: "The certificate of HOST is for another name. Use that name in --url.",
  CERT_HAS_EXPIRED: "The certificate of HOST has expired. Renew it.",
};
/** The only sign of a port that the Fetch standard blocks. */
const BLOCKED = "bad port";
const UNTRUSTED =
  "The certificate of HOST is not trusted. Set NODE_EXTRA_CA_CERTS to the file with the certificate of its CA.";
const UNTRUSTED_CODE = /SELF_SIGNED|UNABLE_TO_|CERT_UNTRUSTED/;

/** Why a request got no answer, and what to do. */
export function explainConnection({ host }: URL, error: unknown): string {
  const { name, cause } = error as Error;
  const { code = "", message = String(error) } = (cause ?? error) as NodeJS.ErrnoException;
  if (message === BLOCKED)
    return `No HTTP client connects to ${host}: the port belongs to another protocol. Use another one.`;
  const known = name === "TimeoutError" || /TIMEOUT/.test(code) ? ADVICE.ETIMEDOUT : ADVICE[code];
  // The client's parser has codes for each byte that can be wrong.
  const foreign = /^(UND_ERR_SOCKET|HPE_)/.test(code) ? ADVICE.ECONNRESET : undefined;
  const advice = known ?? foreign ?? (UNTRUSTED_CODE.test(code) ? UNTRUSTED : `HOST cannot be reached: ${message}.`);
  return advice.replace("HOST", host);
}

/** Why a stream of events carries nothing. A proxy that buffers can hold back even the head of the response. */
export function explainSilence({ host }: URL, ms: number): string {
  return `${host} has sent nothing for ${ms / 1_000} s. If it is a proxy, turn off its buffering for /events. Otherwise check the node and the network.`;
}

/** What another server than a management answers, and what to do. */
export function explainForeign(url: URL, { headers, status, statusText }: Response, body: string): string {
  const location = headers.get("location");
  if (location !== null) return `${url.href} leads to ${location}. Give that address with --url.`;
  if (status === 401)
    return `A proxy at ${url.host} wants a valid login of its own. Set ${PROXY_VARIABLE} to "user:password" or "Bearer <token>".`;
  if (status === 400 && /https/i.test(body)) return `${url.host} speaks TLS. Begin the address with https://.`;
  const answer = status === 200 ? "another response" : `${status} ${statusText}`.trim();
  return `The server at ${url.host} is not the management of a node: it sent ${answer} for ${url.pathname}. If the program has mounted the management under a path, add it: --url ${url.host}/cluster`;
}

/** The error that a management reports, in terms of this command. */
export function explainReported({ error }: ErrorReport, url: URL, tokenFrom: string | undefined): string {
  const { code, message } = error;
  if (code === "NOT_FOUND") {
    const path = url.pathname === "/" ? "" : `Check the path ${url.pathname} in --url. If it is right, `;
    return `The management at ${url.host} has no such report. ${path}${path ? "update" : "Update"} @rollcall/management in the program of the node.`;
  }
  if (code !== "UNAUTHORIZED") return `${message} (${code})`;
  if (tokenFrom !== undefined) return `${url.host} does not accept the token from ${tokenFrom}.`;
  return `${url.host} wants a token. Set ROLLCALL_READ_TOKEN or ROLLCALL_TOKEN to the value that the node has, or write that value to a file and add --token-file FILE.`;
}
