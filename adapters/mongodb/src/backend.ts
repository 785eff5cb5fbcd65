import type { OptionRules } from "@rollcall/core";
import { type Backend, defineBackend } from "@rollcall/core/backend";
import { connectionOf } from "./client/connection.js";
import { checkOptions, type MongodbOptions, SHARED_DEFAULTS, SHARED_RULES, serviceRule } from "./client/options.js";
import { discoveryOn, MONGODB_DEFAULTS } from "./discovery.js";
import { leaseOn, MONGODB_LEASE_DEFAULTS } from "./lease.js";
import { MONGODB_STORE_DEFAULTS, storeOn } from "./store/store.js";

/** Options of {@link mongodbBackend}. */
export interface MongodbBackendOptions extends MongodbOptions {
  /** Name of the service for discovery and leases. Default: the name of the system. */
  readonly service?: string;
}

/** Outlasts the election of a primary, which takes about 12 s with the defaults of MongoDB. In milliseconds. */
const LEASE_MS = 30_000;

const RULES: OptionRules<MongodbBackendOptions> = { service: serviceRule, ...SHARED_RULES };

/**
 * Discovery, leases and a store on one client, as the value of `settings.backend`.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function mongodbBackend(options: MongodbBackendOptions): Backend {
  const checked = checkOptions("mongodbBackend", options, RULES, SHARED_DEFAULTS);
  return defineBackend({
    name: "mongodb",
    open({ system }) {
      const connection = connectionOf(checked, MONGODB_STORE_DEFAULTS.timeoutMs);
      const lent = { ...connection, close: async () => {} };
      const shared = { ...checked, service: checked.service ?? system };
      const { discovery, nodesOf } = discoveryOn(lent, { ...MONGODB_DEFAULTS, ...shared });
      return {
        discovery,
        lease: leaseOn(lent, { ...MONGODB_LEASE_DEFAULTS, ttlMs: LEASE_MS, ...shared }),
        store: storeOn(lent, { ...MONGODB_STORE_DEFAULTS, ...shared }),
        sharedStore: {
          service: shared.service,
          separatedBy: "another database or collectionPrefix",
          nodes: (signal) => nodesOf(system, signal),
        },
        dispose: () => connection.close(),
      };
    },
  });
}
