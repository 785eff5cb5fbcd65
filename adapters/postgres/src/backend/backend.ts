import { checkOptionNames, type OptionRules, readOptions, requireOption } from "@rollcall/core/adapter";
import { type Backend, defineBackend } from "@rollcall/core/backend";
import { Connections } from "../connections/connections.js";
import { discoveryOn } from "../discovery.js";
import { leaseOn, POSTGRES_LEASE_DEFAULTS } from "../lease.js";
import { checkPoolSize } from "../options.js";
import {
  checkAccess,
  type PostgresClient,
  type PostgresServerOptions,
  SERVER_RULES,
  SERVICE_RULE,
  TIMEOUT_RULE,
} from "../server/options.js";
import { POOL_RULE, type PostgresStoreOptions, storeOn } from "../store/store.js";
import { checkUrl } from "../url/destination.js";

/** Options of {@link postgresBackend}. */
export interface PostgresBackendOptions extends Omit<PostgresServerOptions, "pool" | "url"> {
  /**
   * Database to connect to, as `postgres://user:password@host:port/database`, with the parameters of libpq. Either `url`
   * or `pool` is required. Default: none.
   */
  readonly url?: string | undefined;
  /**
   * Your own `Pool` of the package `pg`, which the backend uses instead of new connections. The backend leaves it open.
   * Do not combine it with `url`, `password` or `tls`. Default: none.
   */
  readonly pool?: PostgresClient | undefined;
  /** Name of the service in the tables of instances and leases. Default: the name of the system. */
  readonly service?: string | undefined;
  /**
   * Timeout for connecting to each host and for each response, in milliseconds. Leases wait for 2,500 at most. Default:
   * 3,000 for the store, and 2,000 for discovery and leases.
   */
  readonly timeoutMs?: number | undefined;
}

const OWNER = "postgresBackend";
const RULES: OptionRules<PostgresBackendOptions> = {
  service: SERVICE_RULE,
  ...SERVER_RULES,
  pool: POOL_RULE,
  timeoutMs: TIMEOUT_RULE,
};
/** A lease needs time for several attempts to renew it. */
const LEASE_TIMEOUT_MS = POSTGRES_LEASE_DEFAULTS.ttlMs / 6;

/**
 * Discovery, leases and a store in one database, for `settings.backend`. They share their connections. The start of
 * the system reads the environment variables, and checks the parts of the URL whose effect depends on them.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function postgresBackend(options: PostgresBackendOptions): Backend {
  if (typeof options === "object") checkOptionNames(OWNER, { ...options }, Object.keys(RULES));
  const advice = "given, unless pool is. Check that its environment variable is set";
  requireOption(OWNER, "url", Boolean(Object(options).url || Object(options).pool), advice);
  const { service, ...shared } = options as PostgresBackendOptions &
    Pick<PostgresStoreOptions, "pool" | "timeoutMs" | "url">;
  readOptions<PostgresBackendOptions, object>(OWNER, { ...shared, service: service ?? undefined }, RULES, {});
  checkAccess(OWNER, shared);
  checkPoolSize(OWNER, shared.pool);
  const { timeoutMs, tls, url } = shared;
  if (url !== undefined) checkUrl(OWNER, url, tls);
  return defineBackend({
    name: "postgres",
    open(node) {
      const { system } = node;
      const connections = new Connections();
      const ofBackend = { node, lent: {} };
      const named = { ...shared, service: service ?? system };
      const ofLeases = timeoutMs ? { ...shared, timeoutMs: Math.min(timeoutMs, LEASE_TIMEOUT_MS) } : shared;
      const leaseOf = (service: string) => leaseOn({ ...ofLeases, service }, connections, ofBackend);
      return {
        discovery: discoveryOn(named, connections, ofBackend),
        lease: leaseOf(named.service),
        store: storeOn(shared, connections, undefined, ofBackend),
        sharedStore: { service: named.service, separatedBy: "another database or schema", leaseOf },
        dispose: () => connections.end(),
      };
    },
  });
}
