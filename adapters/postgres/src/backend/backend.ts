import { checkOptionNames, requireOption } from "@rollcall/core";
import { type Backend, defineBackend } from "@rollcall/core/backend";
import { Connections } from "../connections/pool.js";
import { discoveryOn } from "../discovery.js";
import { leaseOn } from "../lease.js";
import type { PostgresDiscoveryOptions } from "../options.js";
import { type PostgresStoreOptions, storeOn } from "../store/store.js";

type Shared = "clock" | "createTable" | "password" | "random" | "schema" | "tls";

/** Options of {@link postgresBackend}. */
export interface PostgresBackendOptions extends Pick<PostgresDiscoveryOptions, Shared> {
  /** Server as `postgres://user:password@host:port/database`, with the parameters of libpq. Required without `pool`. */
  readonly url?: string | undefined;
  /** `Pool` of the package `pg` to use instead of new connections. It stays open. */
  readonly pool?: PostgresStoreOptions["pool"];
  /** Name of the service in the tables of instances and leases. Default: the name of the system. */
  readonly service?: string | undefined;
}

const OWNER = "postgresBackend";
const NAMES = ["url", "pool", "service", "password", "tls", "schema", "createTable"];

/**
 * Discovery, leases and a store in one database, for `settings.backend`. They share their connections.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option. The start of the system throws it for invalid values
 */
export function postgresBackend(options: PostgresBackendOptions): Backend {
  const advice = "given, unless pool is. Check that its environment variable is set";
  requireOption(OWNER, "url", Boolean(Object(options).url || Object(options).pool), advice);
  checkOptionNames(OWNER, options, NAMES);
  const { service, ...shared } = options as PostgresBackendOptions & Pick<PostgresStoreOptions, "pool" | "url">;
  return defineBackend({
    name: "postgres",
    open({ system }) {
      const connections = new Connections();
      const named = { ...shared, service: service ?? system };
      const { discovery, nodesOf } = discoveryOn(named, connections);
      return {
        discovery,
        lease: leaseOn(named, connections),
        store: storeOn(shared, connections),
        sharedStore: {
          service: named.service,
          separatedBy: "another database or schema",
          nodes: (signal) => nodesOf(system, signal),
        },
        dispose: () => connections.end(),
      };
    },
  });
}
