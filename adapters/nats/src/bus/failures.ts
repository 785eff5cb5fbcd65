import { DiscoveryError, type DiscoveryErrorCode, isDiscoveryError } from "@rollcall/core";
import { isLegacyAuthError } from "./legacy-errors.js";

// Errors are recognised by name, because a given client may come from another copy of the package.
const AUTH_ERRORS = ["AuthorizationError", "UserAuthenticationExpiredError"];

/** The client's error for a denied subject. */
export interface PermissionViolation extends Error {
  readonly operation: string;
  readonly subject: string;
}

export function isPermissionViolation(error: Error): error is PermissionViolation {
  return error.name === "PermissionViolationError";
}

/** Whether the server's certificate is for another name or address. */
export function isForAnother(thrown: unknown): boolean {
  return (rootOf(thrown) as NodeJS.ErrnoException).code === "ERR_TLS_CERT_ALTNAME_INVALID";
}

export interface ErrorContext {
  /** Name of the discovery. */
  readonly name: string;
  /** Address of the server or servers. */
  readonly server: string;
  /** Description of the credentials, such as `the token of the option auth`. */
  readonly credentials: string;
}

/** Describes a failed connection attempt. */
export function connectError(thrown: unknown, context: ErrorContext): DiscoveryError {
  if (isDiscoveryError(thrown)) return thrown;
  const { server } = context;
  const cause = rootOf(thrown);
  const { code = "", message: detail } = cause as NodeJS.ErrnoException;
  const unauthenticated = authError(cause, context);
  if (unauthenticated) return unauthenticated;
  if (cause.name === "TimeoutError") {
    return fail("TIMED_OUT", `${server} does not respond`, WAIT);
  }
  if (/^ERR_SSL.*(ALERT|CERTIFICATE_REQUIRED)|ALERT_(BAD|UNKNOWN)/.test(code) || /alert/i.test(detail)) {
    const advice = "set tls.cert and tls.key to a certificate that it accepts";
    return fail("UNAUTHENTICATED", `${server} rejected the TLS handshake (${detail})`, advice);
  }
  if (/CERT|SELF_SIGNED|UNABLE_TO_|ALTNAME/.test(code)) {
    const place = server.startsWith("wss:") ? "the file in NODE_EXTRA_CA_CERTS" : "tls.ca or tls.caFile";
    const advice = `add the CA that signed it to ${place}, and use a host name that it is for`;
    return fail("MISCONFIGURED", `the certificate of ${server} is not trusted: ${detail}`, advice);
  }
  if (/^ERR_(OSSL|SSL|TLS)/.test(code)) {
    return fail("MISCONFIGURED", `TLS with ${server} failed: ${detail}`, "correct the option tls");
  }
  if (/'tls'/.test(detail)) {
    return fail("MISCONFIGURED", `${server} does not use TLS`, "remove the option tls, or enable TLS on the server");
  }
  if (cause instanceof SyntaxError || /unexpected response/.test(detail)) {
    return fail("INVALID_RESPONSE", `${server} is not a NATS server`, "correct the option url");
  }
  // The client uses these messages if a WebSocket fails without a reason. A real refusal has a system error.
  const isUnclear = /^wss?:/.test(server) && ["", "connection refused", "connection closed"].includes(detail);
  const why = isUnclear ? "it accepts no WebSocket there" : detail || "connection refused";
  return fail("UNAVAILABLE", `cannot connect to ${server}: ${why}`, START);

  function fail(as: DiscoveryErrorCode, what: string, advice: string) {
    return made(as, what, advice, context, cause);
  }
}

const START = "start a NATS server there, or correct the option url";
const WAIT = "check that it is a NATS server and not overloaded, or raise timeoutMs";

/** Describes a lost connection. */
export function lostError(reason: unknown, context: ErrorContext): DiscoveryError {
  if (reason === undefined || reason === null) {
    return made("UNAVAILABLE", `the connection to ${context.server} was lost`, "check that it runs", context);
  }
  const detail = rootOf(reason);
  const what = `the connection to ${context.server} was lost: ${detail.message}`;
  return authError(detail, context) ?? made("UNAVAILABLE", what, "check that it runs", context, detail);
}

/** Describes a denied subject. @param all subject to grant */
export function deniedError(refused: PermissionViolation, all: string, context: ErrorContext) {
  const { operation, subject } = refused;
  const may = operation === "subscription" ? "subscribe to" : "publish to";
  const what = `${context.credentials} may not ${may} ${JSON.stringify(subject)} at ${context.server}`;
  return made("FORBIDDEN", what, `allow it to publish and subscribe to ${JSON.stringify(all)}`, context, refused);
}

/** Describes an error that does not end the connection and names no subject, usually an exceeded limit. */
export function refusedError(refused: Error, context: ErrorContext): DiscoveryError {
  const advice = "raise this limit of the server, its account or its user";
  return made("UNAVAILABLE", `${context.server} refused a request: ${refused.message}`, advice, context, refused);
}

function authError(cause: Error, context: ErrorContext): DiscoveryError | undefined {
  if (!AUTH_ERRORS.includes(cause.name) && !isLegacyAuthError(cause)) return undefined;
  const what = `${context.server} rejects ${context.credentials} (${cause.message})`;
  return made("UNAUTHENTICATED", what, "correct the option auth or the server's users", context, cause);
}

function made(
  code: DiscoveryErrorCode,
  what: string,
  advice: string,
  { name: adapter }: ErrorContext,
  cause?: unknown,
): DiscoveryError {
  return new DiscoveryError(code, `${adapter}: ${what}; ${advice}.`, { adapter, cause });
}

/** The innermost cause, because the client wraps system errors. */
function rootOf(thrown: unknown): Error {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  return error.cause instanceof Error ? rootOf(error.cause) : error;
}
