import { checkTlsNames, hasUnencodedPassword, type OptionRule, requireOption, secretTexts } from "@rollcall/core";
import type { Table } from "./table.js";

/** TLS to the server. Certificates and keys are PEM, as strings or bytes. */
export interface PostgresTls {
  /** Certificate of the CA that signs the server's certificate. Default: the CAs that Node.js trusts. */
  readonly ca?: string | Buffer;
  /** Client certificate. Requires `key`. Default: none. */
  readonly cert?: string | Buffer;
  /** Private key of `cert`. Default: none. */
  readonly key?: string | Buffer;
  /** Passphrase of `key`, if it is encrypted. Default: none. */
  readonly passphrase?: string;
}

/** A `Pool` or a connected `Client` of the package `pg`, from 8 on. */
export interface PostgresClient {
  connect(...values: never[]): unknown;
  on(...values: never[]): unknown;
  query(...values: never[]): unknown;
}

/** The options that say how to reach the server. */
interface Access {
  readonly service: string;
  readonly url: string;
  readonly password?: string | (() => string | PromiseLike<string>);
  readonly tls?: PostgresTls;
  readonly client?: PostgresClient;
  readonly createTable: boolean;
  readonly timeoutMs: number;
}

/** A server and a table there, with the texts for error messages. */
export interface Server extends Access {
  /** Mechanism and service. */
  readonly name: string;
  /** The address, without the user. */
  readonly address: string;
  readonly table: Table;
}

export const urlRule: OptionRule = {
  what: "postgres://user:password@host:port/database, with special characters of the password encoded",
  holds: (value) => isUrl(String(value)),
  isSecret: true,
};

/**
 * @param given the options of the caller, without defaults
 * @throws DiscoveryError `INVALID_OPTION`, naming the option, and never with what may be a secret
 */
export function serverOf(owner: string, given: Partial<Access>, checked: Access, table: Table): Server {
  const { service, url, password, tls, client, createTable, timeoutMs } = checked;
  for (const option of ["url", "password", "tls"] as const) {
    const isLeftOut = client === undefined || given[option] === undefined;
    requireOption(owner, option, isLeftOut, "left out when client is given");
  }
  if (tls) checkTlsNames(`${owner}: tls`, tls);
  const { host } = new URL(withHost(url));
  return {
    ...{ service, url, createTable, timeoutMs, table },
    ...(password !== undefined && { password }),
    ...(tls && { tls: secretTexts(tls) }),
    ...(client && { client }),
    name: `postgres(${service})`,
    address: client ? "the option client" : host || "PGHOST",
  };
}

/** A URL may name a Unix socket in its query instead of a host. */
function withHost(url: string): string {
  return url.replace(/@(?=\/|$)/, "@socket");
}

function isUrl(url: string): boolean {
  return /^postgres(ql)?:/.test(url) && URL.canParse(withHost(url)) && !hasUnencodedPassword(url);
}
