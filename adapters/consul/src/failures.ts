import { DiscoveryError, type DiscoveryErrorCode } from "@rollcall/core";
import type { SettingNames } from "./environment.js";
import { TLS_OPTION_FAILED } from "./tls-agent.js";

/** The request that failed, for the message. */
export interface Asked {
  /** The discovery's name. */
  readonly adapter: string;
  /** Address of the agent, without credentials. */
  readonly server: string;
  /** Such as `the registration`. */
  readonly what: string;
  /** The ACL permissions that the request needs, such as `service:write on "orders"`. */
  readonly needs: string;
  /** Whether the request had a token. */
  readonly withToken: boolean;
  readonly names: SettingNames;
}

/** What the client throws: a network error, or an error with the answer that it rejected. */
interface Thrown {
  readonly message?: unknown;
  readonly code?: unknown;
  readonly isCodec?: boolean;
  readonly isResponse?: boolean;
  readonly response?: { readonly statusCode?: number; readonly body?: unknown };
}

type Verdict = readonly [code: DiscoveryErrorCode, message: string, retryable?: boolean];

/** Size limit of a response, in MiB. An instance with its checks takes about 2 kB. */
export const MAX_RESPONSE_MIB = 128;
/** The code of the error with which a larger response ends. */
export const RESPONSE_TOO_LARGE = "RESPONSE_TOO_LARGE";

/** Limit for quoted answers: Consul's messages are short, a proxy's error page is not. */
const LONGEST_QUOTE = 200;

/**
 * Turns an error of the client into one that says what to do. The cause has only the message and code of that error,
 * because the error itself refers to the request, with the token in its headers.
 */
export function toConsulError(thrown: unknown, asked: Asked): DiscoveryError {
  const error = Object(thrown) as Thrown;
  // The client puts its own name and that of the method in front. An AggregateError of several addresses has only a
  // code.
  const text = String(error.message ?? thrown).replace(/^(consul: )?([a-z]+\.[\w.]+: )?/, "") || String(error.code);
  const cause = Object.assign(new Error(text), typeof error.code === "string" ? { code: error.code } : {});
  return failure(verdictOn(error, text, asked), asked, cause);
}

function verdictOn(error: Thrown, text: string, asked: Asked): Verdict {
  if (error.isResponse === true) return refused(error, asked);
  if (error.code === RESPONSE_TOO_LARGE) return tooLarge(asked);
  return error.isCodec === true ? unreadable(text, asked) : unreachable(error.code, text, asked);
}

/** The error for an answer that does not have the form of Consul's. */
export function notConsul(body: unknown, asked: Asked): DiscoveryError {
  return failure(unreadable(JSON.stringify(body) ?? "nothing", asked), asked);
}

const RAISE_LIMIT =
  "Each watched service keeps a connection, and by default an agent allows 200 from one address. Raise " +
  "limits.http_max_conns_per_client in the agent's configuration.";
const NO_LEADER = "has no leader. Check that most of Consul's servers run, and reach each other.";

export function noLeader(asked: Asked): DiscoveryError {
  return failure(["UNAVAILABLE", `${asked.what} failed, because Consul at ${asked.server} ${NO_LEADER}`], asked);
}

function failure([code, message, retryable]: Verdict, asked: Asked, cause?: Error & { code?: string }): DiscoveryError {
  const { adapter } = asked;
  const details = { adapter, ...(cause && { cause }), ...(retryable !== undefined && { retryable }) };
  return new DiscoveryError(code, `${adapter}: ${message}`, details);
}

function refused({ response }: Thrown, { server, what, needs, withToken, names }: Asked): Verdict {
  const { statusCode: status = 0, body } = response ?? {};
  const detail = quote(body);
  const answered = `${server} responded to ${what} with ${status}${detail === "" ? "" : ` (${detail})`}`;
  if (status === 403 || status === 401 || /Permission denied/i.test(detail)) {
    if (/ACL not found|token does not exist/i.test(detail)) {
      return ["UNAUTHENTICATED", `${answered}: it does not know the token. Correct ${names.token}.`];
    }
    const [, permission, resource] = /lacks permission '([^']+)'(?: on "([^"]+)")?/.exec(detail) ?? [];
    const missing =
      permission === undefined ? needs : `${permission}${resource === undefined ? "" : ` on "${resource}"`}`;
    const whose = withToken ? "the token lacks" : "a request without a token lacks";
    return ["FORBIDDEN", `${answered}: ${whose} the ACL permission ${missing}. The request needs ${needs}.`];
  }
  if (/No path to datacenter/i.test(detail)) {
    return [
      "MISCONFIGURED",
      `${answered}: the servers do not know this datacenter. Correct the option datacenter.`,
      true,
    ];
  }
  if (/Peering not found/i.test(detail)) {
    return ["MISCONFIGURED", `${answered}: the servers do not know this peer. Correct the option peer.`, true];
  }
  if (/Invalid Session TTL/i.test(detail)) return ["MISCONFIGURED", `${answered}. Correct the option ttlMs.`];
  if (/boolean expression/i.test(detail)) return ["MISCONFIGURED", `${answered}. Check the option filter.`];
  if (/HTTP request to an HTTPS server/i.test(detail)) {
    return [
      "MISCONFIGURED",
      `${answered}: the agent requires TLS. Set ${names.url} to https:, and ${names.ca} if needed.`,
    ];
  }
  if (status === 429) {
    const advice = /concurrent connections/i.test(detail)
      ? `the agent is at its limit of connections. ${RAISE_LIMIT}`
      : "the agent or a server is at its rate limit.";
    return ["UNAVAILABLE", `${answered}: ${advice}`];
  }
  if (status >= 500) return ["UNAVAILABLE", `${answered}. Check the servers' logs, and whether there is a leader.`];
  if (status === 404) {
    return ["INVALID_RESPONSE", `${answered}: this is not a Consul agent, or not its path. Check ${names.url}.`];
  }
  return ["MISCONFIGURED", `${answered}. Check the options.`];
}

function tooLarge({ server, what, names }: Asked): Verdict {
  const advice = `Check ${names.url}, or select fewer instances with the option tag or filter.`;
  return ["INVALID_RESPONSE", `${server} responded to ${what} with more than ${MAX_RESPONSE_MIB} MiB. ${advice}`];
}

function unreadable(text: string, { server, what, names }: Asked): Verdict {
  return [
    "INVALID_RESPONSE",
    `${server} responded to ${what} with ${quote(text)}: this is not a Consul agent. Check ${names.url}.`,
  ];
}

function unreachable(code: unknown, text: string, { server, what, names }: Asked): Verdict {
  const failed = `${what} at ${server} failed (${quote(text)})`;
  if (typeof code === "string") {
    if (code === TLS_OPTION_FAILED) {
      return ["MISCONFIGURED", `${failed}, because ${names.tlsReader} failed.`, true];
    }
    if (
      /CERTIFICATE_REQUIRED|ALERT_BAD_CERTIFICATE|ALERT_UNKNOWN_CA/.test(code) ||
      /alert (bad certificate|certificate required|unknown ca)/i.test(text)
    ) {
      return ["UNAUTHENTICATED", `${failed}: the agent rejects the client certificate. Set ${names.certificate}.`];
    }
    if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
      return [
        "MISCONFIGURED",
        `${failed}: the agent's certificate is for another name. Set ${names.servername} or ${names.url}.`,
      ];
    }
    if (code === "CERT_HAS_EXPIRED" || code === "CERT_NOT_YET_VALID") {
      return [
        "MISCONFIGURED",
        `${failed}: the agent's certificate is not valid now. Renew it, or correct the clock.`,
        true,
      ];
    }
    if (/CERT|ISSUER|SELF_SIGNED|LEAF_SIGNATURE/.test(code)) {
      return ["MISCONFIGURED", `${failed}: the agent's certificate is not signed by a trusted CA. Set ${names.ca}.`];
    }
    if (code.startsWith("ERR_OSSL")) {
      return ["MISCONFIGURED", `${failed}: a certificate or the key is unusable. Correct ${names.tls}.`];
    }
    if (code === "EPROTO" || code.startsWith("ERR_SSL")) {
      return [
        "MISCONFIGURED",
        `${failed}: the TLS handshake failed. Check ${names.tls}, and whether ${names.url} must be http:.`,
      ];
    }
    if (code === "ENOTFOUND") return ["UNAVAILABLE", `${failed}: the host does not exist. Check ${names.url}.`];
    // An agent at its limit closes the connection without reading the request, so its status 429 often gets lost.
    if (code === "ECONNRESET" || code === "EPIPE") {
      const advice = `Check that the agent is running, and ${names.url}. If it runs, it may be at its limit of connections.`;
      return ["UNAVAILABLE", `${failed}. ${advice} ${RAISE_LIMIT}`];
    }
  }
  return ["UNAVAILABLE", `${failed}. Check that the agent is running, and ${names.url}.`];
}

/** Quotes a text, or the first error of a transaction. */
function quote(detail: unknown): string {
  const isText = typeof detail === "string" || Buffer.isBuffer(detail);
  const text = String(isText ? detail : (Object(detail).Errors?.[0]?.What ?? ""))
    .trim()
    .replace(/\s+/g, " ");
  return text.length > LONGEST_QUOTE ? `${text.slice(0, LONGEST_QUOTE)}…` : text;
}
