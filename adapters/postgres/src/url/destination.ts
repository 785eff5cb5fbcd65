import { isPort } from "@rollcall/core/adapter";
import { type Encryption, encryptionOf, type PostgresTls } from "./encryption.js";
import { type Parameters, parametersOf } from "./parameters.js";

/** One of the servers of a URL. */
export interface Host {
  /** A name, an IP address, or the folder of a Unix socket. */
  readonly host: string;
  /** Where to connect instead of `host`, which then only names the server for TLS. */
  readonly hostaddr: string | undefined;
  readonly port: number;
  /** For messages. */
  readonly address: string;
}

const ROLES = ["any", "read-write", "read-only", "primary", "standby", "prefer-standby"] as const;
export type Role = (typeof ROLES)[number];

/** What a URL and the environment say about new connections. */
export interface Destination {
  readonly hosts: readonly Host[];
  /** Whether the URL itself names the server and the database. */
  readonly isExplicit: boolean;
  readonly isShuffled: boolean;
  readonly role: Role;
  readonly encryption: Encryption;
  readonly channelBinding: "disable" | "prefer" | "require";
  /** For each host. */
  readonly connectTimeoutMs: number | undefined;
  /** The most connections. */
  readonly limit: number | undefined;
  /** Is searched for the table first. */
  readonly schema: string | undefined;
  /** Options for a `Client` of `pg`, with the password. */
  readonly login: Readonly<Record<string, string | undefined>>;
}

const PASSED_ON = [
  ...(["user", "password", "options", "application_name", "fallback_application_name"] as const),
  ...(["statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout"] as const),
];

/**
 * Reads a URL as libpq does: https://www.postgresql.org/docs/current/libpq-connect.html
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the parameter or variable
 */
export function destinationOf(owner: string, url: string | undefined, tls: PostgresTls | undefined): Destination {
  return readDestination(parametersOf(owner, String(url ?? "postgres://"), process.env), url, tls);
}

/**
 * Refuses a URL that is invalid with any environment variables. It reads none of them.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the parameter
 */
export function checkUrl(owner: string, url: string, tls: PostgresTls | undefined): void {
  readDestination(parametersOf(owner, String(url), undefined), url, tls);
}

function readDestination(parameters: Parameters, url: string | undefined, tls: PostgresTls | undefined): Destination {
  const { get, oneOf } = parameters;
  oneOf("gssencmode", "disable", "prefer");
  const seconds = Number(get("connect_timeout") ?? 0);
  parameters.check("connect_timeout", seconds <= 86_400, "a number of seconds, at most a day");
  return {
    hosts: hostsOf(parameters, url === undefined ? "127.0.0.1" : "localhost"),
    isExplicit: parameters.isInUrl("host") && parameters.isInUrl("dbname"),
    isShuffled: oneOf("load_balance_hosts", "disable", "random") === "random",
    role: oneOf("target_session_attrs", ...ROLES) ?? "any",
    encryption: encryptionOf(parameters, tls),
    channelBinding: oneOf("channel_binding", "disable", "prefer", "require") ?? "disable",
    connectTimeoutMs: seconds > 0 ? seconds * 1000 : undefined,
    limit: Number(get("connection_limit")) >= 1 ? Math.floor(Number(get("connection_limit"))) : undefined,
    schema: get("schema"),
    login: { ...Object.fromEntries(PASSED_ON.map((name) => [name, get(name)])), database: get("dbname") },
  };
}

function hostsOf(parameters: Parameters, defaultHost: string): Host[] {
  const list = (name: "host" | "hostaddr" | "port") => parameters.get(name)?.split(",") ?? [];
  const names = list("host");
  const addresses = list("hostaddr");
  const ports = list("port");
  const length = names.length || addresses.length || 1;
  parameters.check("hostaddr", [0, length].includes(addresses.length), "one address for each host");
  const hasPorts = [0, 1, length].includes(ports.length) || parameters.isOpen("host");
  parameters.check("port", hasPorts, "one port, or one for each host");
  return Array.from({ length }, (_, index) => {
    const hostaddr = addresses[index]?.trim() || undefined;
    const host = names[index]?.trim() || hostaddr || defaultHost;
    const given = ports[ports.length > 1 ? index : 0];
    const port = Number(given || 5432);
    parameters.check("port", isPort(port), "a number from 1 to 65535");
    const shown = hostaddr ?? host;
    const address = `${/^[^/]*:/.test(shown) ? `[${shown}]` : shown}${given ? `:${port}` : ""}`;
    return { host, hostaddr, port, address };
  });
}
