import { type Backend, defineBackend } from "@rollcall/core/backend";
import { type MyRegistryDiscoveryOptions, myRegistryDiscovery } from "./discovery.js";
import { myRegistryLease } from "./lease.js";

export interface MyRegistryBackendOptions extends Omit<MyRegistryDiscoveryOptions, "service"> {
  /** Default: the name of the system. */
  readonly service?: string;
}

/** The discovery and the lease of my-registry, for `settings.backend`. */
export function myRegistryBackend(options: MyRegistryBackendOptions): Backend {
  return defineBackend({
    name: "my-registry",
    open({ system }) {
      const service = options.service || system;
      return {
        discovery: myRegistryDiscovery({ ...options, service }),
        lease: myRegistryLease({ url: options.url, token: options.token, service }),
      };
    },
  });
}
