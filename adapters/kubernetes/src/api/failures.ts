import { DiscoveryError, type DiscoveryErrorCode } from "@rollcall/core";
import type { Connection } from "../credentials/connection.js";
import type { ApiResource } from "../resources/resource.js";

/** The server no longer has the requested resource version or page. The client must list again. */
export class Expired extends Error {}

/** The request, for messages. */
export interface Asked {
  readonly name: string;
  readonly connection: Connection;
  readonly resource: ApiResource;
  readonly namespace: string;
  /** As in RBAC rules. */
  readonly verb: string;
}

/** The used fields of a Status, the API's error object. */
export interface Status {
  readonly code?: number;
  readonly message?: string;
}

/**
 * The error for a status code, from an HTTP response or from an `ERROR` event.
 *
 * @returns an {@link Expired} for 410, else a DiscoveryError
 */
export function refusal(asked: Asked, { code = 0, message = "" }: Status): Error {
  const { name, connection, resource, namespace, verb } = asked;
  const detail = message === "" ? "" : ` The server says: ${message.trim().slice(0, 500)}`;
  const error = (errorCode: DiscoveryErrorCode, what: string) =>
    new DiscoveryError(errorCode, `${name}: ${connection.url} ${what}${detail}`, { adapter: name });
  switch (code) {
    case 410:
      return new Expired(message);
    case 400:
      if (connection.url.startsWith("http:") && message.includes("HTTPS")) {
        return error("MISCONFIGURED", "requires TLS. Begin the server of the kubeconfig with https://.");
      }
      return error(
        "MISCONFIGURED",
        `rejects the request. Check the label selector ${JSON.stringify(resource.labelSelector)}.`,
      );
    case 401:
      return error(
        "UNAUTHENTICATED",
        `rejects ${credentialOf(connection)} (${connection.source}). It may have expired, or be for another cluster.`,
      );
    case 403:
      if (message.includes("cannot impersonate")) {
        return error(
          "FORBIDDEN",
          `refuses the field as (${connection.source}). Grant the verb impersonate, or remove it.`,
        );
      }
      return error(
        "FORBIDDEN",
        `does not allow this account to ${verb} ${resource.plural} in namespace ${namespace} (${connection.source}). ` +
          `Add this to the rules of a Role there, and bind it to the account: ${rbacRule(resource)}.`,
      );
    case 404:
      if (message.startsWith("namespaces ")) {
        return error("MISCONFIGURED", `has no namespace ${namespace}. Create it, or correct the option namespace.`);
      }
      return error(
        "MISCONFIGURED",
        `has no ${resource.plural} of ${resource.apiGroup || "v1"}. ` +
          "Check that it is a Kubernetes API server of version 1.21 or newer.",
      );
    case 429:
      return error("UNAVAILABLE", "is overloaded (429).");
    default:
      if (code >= 500) return error("UNAVAILABLE", `has failed (${code}).`);
      return error("INVALID_RESPONSE", `responded with status ${code}. Check that it is a Kubernetes API server.`);
  }
}

/** The error for a server that runs, but cannot read its database. */
export function withoutEtcd({ name, connection }: Asked): DiscoveryError {
  const what = `${name}: ${connection.url} cannot read from etcd, as its /readyz says`;
  return new DiscoveryError("UNAVAILABLE", `${what}. Check that etcd is reachable and has a quorum.`, {
    adapter: name,
  });
}

/** The complete rule, as YAML to paste: an account that lacks one verb usually lacks the other. */
export function rbacRule({ apiGroup, plural, verbs }: ApiResource): string {
  return `{apiGroups: ["${apiGroup}"], resources: ["${plural}"], verbs: ${JSON.stringify(verbs).replaceAll(",", ", ")}}`;
}

function credentialOf({ token, cert, auth }: Connection): string {
  if (token !== undefined) return "the token";
  if (auth !== undefined) return "the password";
  return cert === undefined ? "requests without credentials" : "the client certificate";
}

/** Codes of OpenSSL and Node.js for an untrusted server certificate. */
const UNTRUSTED =
  /^(CERT_|UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_|INVALID_CA|INVALID_PURPOSE|HOSTNAME_MISMATCH|ERR_TLS_CERT)/;

/** The error for a connection that failed. */
export function connectionTrouble({ name, connection }: Asked, cause: unknown): DiscoveryError {
  const { message, code = "" } = cause as NodeJS.ErrnoException;
  const why = message || code;
  if (UNTRUSTED.test(code)) {
    const what = `${name}: the certificate of ${connection.url} is not trusted: ${why}`;
    const advice = `check that the ca of ${connection.source} is that of this cluster`;
    return new DiscoveryError("MISCONFIGURED", `${what}; ${advice}`, { adapter: name, cause });
  }
  if (code.startsWith("ERR_OSSL") || code.startsWith("ERR_SSL") || code === "EPROTO") {
    const what = `${name}: no secure connection to ${connection.url}: ${why}`;
    const advice = `check the certificate and key of ${connection.source}, and that the server uses TLS`;
    return new DiscoveryError("MISCONFIGURED", `${what}; ${advice}`, { adapter: name, retryable: true, cause });
  }
  if (code === "ERR_INVALID_CHAR") {
    const what = `${name}: the token of ${connection.source} has invalid characters; correct it`;
    return new DiscoveryError("MISCONFIGURED", `${what}.`, { adapter: name, retryable: true });
  }
  const what = `${name}: ${connection.url} cannot be reached or broke the connection: ${why}`;
  return new DiscoveryError("UNAVAILABLE", `${what}; check that the API server runs and is reachable.`, {
    adapter: name,
    cause,
  });
}
