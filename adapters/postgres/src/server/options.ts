import {
  ADAPTER_RULES,
  type AdapterOptions,
  checkTlsNames,
  DAY_MS,
  type OptionRule,
  type OptionRules,
  optionRule,
  requireOption,
  tlsRule,
} from "@rollcall/core/adapter";
import type { PostgresTls } from "../url/encryption.js";
import { urlRule } from "../url/parameters.js";

/** A `Pool` or a connected `Client` of the package `pg`, from 8.7 on. */
export interface PostgresClient {
  connect(...values: never[]): unknown;
  on(...values: never[]): unknown;
  query(...values: never[]): unknown;
}

/** The options that all factories of this package share. */
export interface PostgresServerOptions extends AdapterOptions {
  /**
   * Database to connect to, as `postgres://user:password@host:port/database`, with the parameters of libpq. Environment
   * variables such as `PGUSER` and `PGPASSWORD` add what is missing. Default `postgres://127.0.0.1:5432`, unless
   * `PGHOST` or `PGPORT` is set.
   */
  readonly url?: string;
  /**
   * Password of the user. The adapter calls a function for each new connection, so that the password can change without
   * a restart. Default: the one in `url`.
   */
  readonly password?: string | (() => string | PromiseLike<string>);
  /**
   * Turns TLS on with these certificates, and verifies the server. `{}` uses the CAs that Node.js trusts. Default: as
   * `sslmode` in `url` says.
   */
  readonly tls?: PostgresTls;
  /**
   * Your own `Pool` or connected `Client` of the package `pg`, which the adapter uses instead of new connections. All
   * subscriptions together occupy one connection of a pool. The adapter leaves the pool or client open. Do not combine it with
   * `url`, `password` or `tls`. Default: none.
   */
  readonly pool?: PostgresClient;
  /** Schema that contains the tables. Default: the first one in the `search_path` of the user, usually `public`. */
  readonly schema?: string;
  /** Whether the adapter creates a missing table. With `false`, a missing table is an error. Default `true`. */
  readonly createTable?: boolean;
}

/** PostgreSQL shortens longer names. */
export const IDENTIFIER_RULE: OptionRule = {
  what: "a name of 1 to 63 bytes",
  holds: (value) => typeof value === "string" && /^[^\0]+$/.test(value) && Buffer.byteLength(value) < 64,
};

export const SERVICE_RULE: OptionRule = {
  what: "a string of 1 to 255 characters without a NUL character",
  holds: (value) => typeof value === "string" && /^[^\0]{1,255}$/.test(value),
};

export const TIMEOUT_RULE: OptionRule = optionRule.between(1, DAY_MS);

export const SERVER_RULES: OptionRules<PostgresServerOptions> = {
  url: urlRule,
  password: {
    what: "a string, or a function that gives it",
    holds: (value) => typeof value === "function" || (typeof value === "string" && value !== ""),
    isSecret: true,
  },
  tls: tlsRule(),
  pool: {
    what: "a Pool or Client of the package pg",
    holds: (value) => ["connect", "on", "query"].every((name) => typeof Object(value)[name] === "function"),
    isSecret: true,
  },
  schema: IDENTIFIER_RULE,
  createTable: optionRule.flag,
  ...ADAPTER_RULES,
};

/**
 * Checks what {@link SERVER_RULES} cannot: the options that a pool replaces, and the names in `tls`.
 *
 * @param given the options of the caller, without defaults
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function checkAccess(owner: string, given: PostgresServerOptions): void {
  for (const name of ["url", "password", "tls"] as const) {
    requireOption(owner, name, !given.pool || given[name] === undefined, "left out with pool: give it to that pool");
  }
  if (given.tls) checkTlsNames(`${owner}: tls`, given.tls);
}
