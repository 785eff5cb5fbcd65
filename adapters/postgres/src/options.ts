import { DAY_MS, type OptionRules, optionRule, readOptions, requireOption } from "@rollcall/core/adapter";
import {
  IDENTIFIER_RULE,
  type PostgresServerOptions,
  SERVER_RULES,
  SERVICE_RULE,
  TIMEOUT_RULE,
} from "./server/options.js";
import { type Server, serverOf } from "./server/server.js";
import { instanceTable, type PostgresTable } from "./server/table.js";

/** Options of {@link postgresDiscovery}. Durations are milliseconds. */
export interface PostgresDiscoveryOptions extends PostgresServerOptions, Pick<PostgresTable, "table"> {
  /** Name under which the nodes find each other, such as `orders-cluster`. It is the same on all nodes of a system. */
  readonly service: string;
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

export const RULES: OptionRules<PostgresDiscoveryOptions> = {
  service: { ...SERVICE_RULE, isRequired: true },
  ...SERVER_RULES,
  table: IDENTIFIER_RULE,
  ttlMs: optionRule.between(1_000, DAY_MS),
  timeoutMs: TIMEOUT_RULE,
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
  checkPoolSize(OWNER, checked.pool);
  const { table: channel, ttlMs } = checked;
  return { ...server, channel, ttlMs };
}

/** @throws DiscoveryError `INVALID_OPTION` if a subscription would occupy the whole pool */
export function checkPoolSize(owner: string, pool: object | undefined): void {
  const max: unknown = Object(Reflect.get(pool ?? {}, "options")).max;
  requireOption(
    owner,
    "pool",
    max !== 1,
    "a Pool whose max is at least 2, because a subscription occupies a connection",
  );
}
