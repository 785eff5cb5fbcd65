import { systemClock } from "@rollcall/core";
import { millisecondsRule, type OptionRules, readOptions, requireOption } from "@rollcall/core/adapter";
import { type Backend, defineBackend } from "@rollcall/core/backend";
import { discoveryOn } from "./discovery.js";
import { leaseOn, MYSQL_LEASE_DEFAULTS } from "./lease.js";
import { type MysqlServerOptions, NAME_RULE, poolsFor, SERVER_RULES } from "./server/options.js";
import { Pool } from "./server/pool.js";
import { reservingSource } from "./server/reserved.js";
import { MYSQL_STORE_DEFAULTS, storeOn } from "./store/store.js";

/** Options of {@link mysqlBackend}. */
export interface MysqlBackendOptions extends MysqlServerOptions {
  /** Name of the service, for discovery and leases. Default: the name of the system. */
  readonly service?: string;
  /**
   * Timeout for each request, in milliseconds. Leases wait for 2,500 at most. Default: 3,000 for discovery and the
   * store, and 2,000 for leases.
   */
  readonly timeoutMs?: number;
}

const OWNER = "mysqlBackend";
const RULES: OptionRules<MysqlBackendOptions> = { service: NAME_RULE, ...SERVER_RULES, timeoutMs: millisecondsRule(1) };
/** The connections of a pool that the store leaves to leases and discovery. */
const RESERVED = 2;
/** The lowest limit of connections that a URL can set. A third of the connections is reserved for renewals. */
const LEAST_LIMIT = 3;

/**
 * Discovery, leases and a store in one database, with shared connections.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function mysqlBackend(options: MysqlBackendOptions): Backend {
  const checked = readOptions(OWNER, options, RULES, MYSQL_STORE_DEFAULTS);
  const leaseMs = Math.min(options.timeoutMs ?? MYSQL_LEASE_DEFAULTS.timeoutMs, MYSQL_LEASE_DEFAULTS.ttlMs / 6);
  const createPool = poolsFor(OWNER, checked, LEAST_LIMIT);
  const large = `a pool whose connectionLimit is at least ${RESERVED + 2}, so that leases do not wait for the store`;
  requireOption(OWNER, "pool", !checked.pool || createPool().source.limit >= RESERVED + 2, large);
  return defineBackend({
    name: "mysql",
    open(node) {
      const { system } = node;
      const pool = createPool();
      const reserving = checked.pool && reservingSource(pool.source, checked.pool, checked.clock ?? systemClock);
      const ofRecord = reserving ? new Pool(reserving, checked.timeoutMs, undefined, pool.place) : pool;
      const named = { ...checked, node, service: checked.service ?? system };
      const leaseOf = (service: string) => leaseOn(pool, { ...named, service, timeoutMs: leaseMs }, true, ofRecord);
      return {
        discovery: discoveryOn(pool, named),
        lease: leaseOf(named.service),
        store: storeOn(pool, named, { isShared: true }),
        sharedStore: { service: named.service, separatedBy: "another database or tablePrefix", leaseOf },
        dispose() {
          for (const each of new Set([pool, ofRecord])) each.close();
        },
      };
    },
  });
}
