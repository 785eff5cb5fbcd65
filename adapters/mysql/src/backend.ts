import { type OptionRules, readOptions, requireOption } from "@rollcall/core";
import { type Backend, defineBackend } from "@rollcall/core/backend";
import { discoveryOn } from "./discovery.js";
import { leaseOn } from "./lease.js";
import { type MysqlServerOptions, NAME_RULE, poolsFor, SERVER_DEFAULTS, SERVER_RULES } from "./server/options.js";
import { storeOn } from "./store/store.js";

/** Options of {@link mysqlBackend}. */
export interface MysqlBackendOptions extends MysqlServerOptions {
  /** Name of the service, for discovery and leases. Default: the name of the system. */
  readonly service?: string;
}

const OWNER = "mysqlBackend";
const RULES: OptionRules<MysqlBackendOptions> = { service: NAME_RULE, ...SERVER_RULES };
/** The connections of a pool that the store leaves to leases and discovery. */
const RESERVED = 2;

/**
 * Discovery, leases and a store in one database, with shared connections.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function mysqlBackend(options: MysqlBackendOptions): Backend {
  const checked = readOptions(OWNER, options, RULES, SERVER_DEFAULTS);
  const createPool = poolsFor(OWNER, checked);
  const large = `a pool whose connectionLimit is at least ${RESERVED + 2}, so that leases do not wait for the store`;
  requireOption(OWNER, "pool", createPool().limit >= RESERVED + 2, large);
  return defineBackend({
    name: "mysql",
    open({ system }) {
      const pool = createPool();
      const shared = { ...pool, close() {} };
      const named = { ...checked, service: checked.service ?? system };
      const { discovery, nodesOf } = discoveryOn(shared, named);
      return {
        discovery,
        lease: leaseOn(shared, named),
        store: storeOn({ ...shared, limit: pool.limit - RESERVED }, checked),
        sharedStore: {
          service: named.service,
          separatedBy: "another database or tablePrefix",
          nodes: (signal) => nodesOf(system, signal),
        },
        dispose: () => pool.close(),
      };
    },
  });
}
