import { checkOptionNames, requireOption } from "@rollcall/core/adapter";
import { type Backend, defineBackend } from "@rollcall/core/backend";
import { Connections } from "../connections/connections.js";
import { discoveryOn } from "../discovery.js";
import { leaseOn, POSTGRES_LEASE_DEFAULTS } from "../lease.js";
import { type PostgresServerOptions, SERVER_RULES } from "../server/options.js";
import { type PostgresStoreOptions, storeOn } from "../store/store.js";

/** Options of {@link postgresBackend}. */
export interface PostgresBackendOptions extends Omit<PostgresServerOptions, "pool" | "url"> {
  /** Server as `postgres://user:password@host:port/database`, with the parameters of libpq. Required without `pool`. */
  readonly url?: string | undefined;
  /** `Pool` of the package `pg` to use instead of new connections. It stays open. */
  readonly pool?: PostgresStoreOptions["pool"];
  /** Name of the service in the tables of instances and leases. Default: the name of the system. */
  readonly service?: string | undefined;
  /**
   * Timeout for connecting to each host and for each response, in milliseconds. Leases wait for 2,500 at most. Default:
   * 3,000 for the store, and 2,000 for discovery and leases.
   */
  readonly timeoutMs?: number | undefined;
}

const OWNER = "postgresBackend";
const NAMES = ["service", ...Object.keys(SERVER_RULES), "timeoutMs"];
/** A lease needs time for several attempts to renew it. */
const LEASE_TIMEOUT_MS = POSTGRES_LEASE_DEFAULTS.ttlMs / 6;

/**
 * Discovery, leases and a store in one database, for `settings.backend`. They share their connections.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option. The start of the system throws it for invalid values
 */
export function postgresBackend(options: PostgresBackendOptions): Backend {
  if (typeof options === "object") checkOptionNames(OWNER, { ...options }, NAMES);
  const advice = "given, unless pool is. Check that its environment variable is set";
  requireOption(OWNER, "url", Boolean(Object(options).url || Object(options).pool), advice);
  const { service, ...shared } = options as PostgresBackendOptions &
    Pick<PostgresStoreOptions, "pool" | "timeoutMs" | "url">;
  const { timeoutMs } = shared;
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
