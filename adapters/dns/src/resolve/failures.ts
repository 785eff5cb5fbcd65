import type { DiscoveryErrorCode, Endpoint } from "@rollcall/core";
import { formatEndpoint } from "@rollcall/core";

/** An error of a query. The message is a clause that names the server and says what to try. */
export class QueryError extends Error {
  readonly code: DiscoveryErrorCode;
  /** Whether the last response lets a search go on to the next domain. Undefined if no server has responded. */
  readonly continuesSearch: boolean | undefined;

  constructor(
    code: DiscoveryErrorCode,
    message: string,
    { cause, continuesSearch }: { readonly cause?: unknown; readonly continuesSearch?: boolean | undefined } = {},
  ) {
    super(message, { cause });
    this.code = code;
    this.continuesSearch = continuesSearch;
  }
}

const SYSTEM_ADVICE: Readonly<Record<string, string>> = Object.freeze({
  ECONNREFUSED: "its port is closed: start the server, or set another one",
  EHOSTUNREACH: "there is no route to it: check routes and firewalls",
  ENETUNREACH: "there is no route to it: check routes and firewalls",
  EADDRNOTAVAIL: "this machine has no address that can reach it",
  EAFNOSUPPORT: "this machine does not support that IP version",
  EINVAL: "check that the interface after its % exists",
  ENETDOWN: "the network is down",
  EACCES: "the system forbids it: check the firewall",
  EPERM: "the system forbids it: check the firewall",
  EMFILE: "this process has too many open files: raise its limit",
});

/** The error for a failed socket. */
export function socketError(server: Endpoint, cause: Error): QueryError {
  const advice = SYSTEM_ADVICE[(cause as NodeJS.ErrnoException).code ?? ""];
  const what = `${formatEndpoint(server)} cannot be reached (${cause.message})`;
  return new QueryError("UNAVAILABLE", advice === undefined ? what : `${what}; ${advice}`, { cause });
}

/** Combines the errors of all servers. */
export function combined(failures: readonly QueryError[]): QueryError {
  const [first, ...others] = failures;
  if (first === undefined)
    return new QueryError("MISCONFIGURED", "there is no name server to query; set the option url");
  if (others.length === 0) return first;
  const code = others.every((other) => other.code === first.code) ? first.code : "UNAVAILABLE";
  return new QueryError(code, failures.map(({ message }) => message).join("; and "), causedBy(failures));
}

/** The details of an error that stands for the errors of several servers, given in the order of their arrival. */
export function causedBy(failures: readonly QueryError[]) {
  return {
    cause: failures.length > 0 ? failures : undefined,
    continuesSearch: failures.flatMap(({ continuesSearch }) => continuesSearch ?? []).at(-1),
  };
}
