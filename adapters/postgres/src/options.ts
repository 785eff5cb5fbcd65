import {
  ADAPTER_RULES,
  type AdapterOptions,
  DAY_MS,
  type OptionRules,
  optionRule,
  readOptions,
  requireOption,
  tlsRule,
} from "@rollcall/core/adapter";
import { type PostgresClient, type Server, serverOf } from "./server/server.js";
import { instanceTable, type PostgresTable } from "./server/table.js";
import type { PostgresTls } from "./url/encryption.js";
import { urlRule } from "./url/parameters.js";

/** Options of {@link postgresDiscovery}. Durations are milliseconds. */
export interface PostgresDiscoveryOptions extends PostgresTable, AdapterOptions {
  /** Name under which the nodes find each other, such as `orders-cluster`. It is the same on all nodes of a system. */
  readonly service: string;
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
   * Your own `Pool` or connected `Client` of the package `pg`, which the adapter uses instead of new connections. A
   * subscription occupies one connection of a pool. The adapter leaves the pool or client open. Do not combine it with
   * `url`, `password` or `tls`. Default: none.
   */
  readonly pool?: PostgresClient;
  /** Whether the adapter creates a missing table. With `false`, a missing table is an error. Default `true`. */
  readonly createTable?: boolean;
  /**
   * Time for which an instance stays listed after its process has crashed or lost the server. A running process renews
   * its row three times in that time. A subscription also reads the listing at this interval, to notice expired rows.
   * At least 1,000. Default 15,000.
   */
  readonly ttlMs?: number;
  /**
   * Timeout for connecting to each host, and for each response. A whole lookup may take 1.5 times as long. Default
   * 2,000.
   */
  readonly timeoutMs?: number;
}

/** What is used for options that are not given; durations in milliseconds. */
export const POSTGRES_DEFAULTS = Object.freeze({
  url: "postgres://127.0.0.1:5432",
  table: "rollcall",
  createTable: true,
  ttlMs: 15_000,
  timeoutMs: 2_000,
});

const OWNER = "postgresDiscovery";

/** PostgreSQL shortens longer names. */
const identifier = {
  what: "a name of 1 to 63 bytes",
  holds: (value: unknown) => typeof value === "string" && /^[^\0]+$/.test(value) && Buffer.byteLength(value) < 64,
};

export const RULES: OptionRules<PostgresDiscoveryOptions> = {
  service: {
    what: "a string of 1 to 255 characters without a NUL character",
    holds: (value) => typeof value === "string" && /^[^\0]{1,255}$/.test(value),
    isRequired: true,
  },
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
  schema: identifier,
  table: identifier,
  createTable: optionRule.flag,
  ttlMs: optionRule.between(1_000, DAY_MS),
  timeoutMs: optionRule.between(1, DAY_MS),
  ...ADAPTER_RULES,
};

export interface CheckedOptions extends Server {
  /** For notifications. */
  readonly channel: string;
  readonly ttlMs: number;
}

/** @throws DiscoveryError `INVALID_OPTION`, naming the option, and never with what may be a secret */
export function checkOptions(options: PostgresDiscoveryOptions): CheckedOptions {
  const checked = readOptions(OWNER, options, RULES, POSTGRES_DEFAULTS);
  const server = serverOf(OWNER, options, checked, instanceTable(checked));
  const max: unknown = Object(Reflect.get(checked.pool ?? {}, "options")).max;
  requireOption(
    OWNER,
    "pool",
    max !== 1,
    "a Pool whose max is at least 2, because a subscription occupies a connection",
  );
  const { table: channel, ttlMs } = checked;
  return { ...server, channel, ttlMs };
}
