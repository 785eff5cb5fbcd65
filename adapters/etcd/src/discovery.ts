import { setMaxListeners } from "node:events";
import { type Announcer, type DefinedDiscovery, defineDiscovery } from "@rollcall/core";
import { DISCOVERY_DEFAULTS } from "@rollcall/core/adapter";
import { hostsOf } from "./api/etcd3-members.js";
import { browse, lookUp } from "./browse.js";
import { disposedError, longestRequestMs } from "./connect.js";
import { checkOptions, type EtcdDiscoveryOptions } from "./options.js";
import { etcdRegistration } from "./registration.js";

/**
 * Lists the instances of a service in etcd, and announces nodes there.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function etcdDiscovery(options: EtcdDiscoveryOptions): DefinedDiscovery & Announcer {
  const checked = checkOptions(options);
  const { service, clock, random } = checked;
  const name = `etcd(${service})`;
  const life = new AbortController();
  setMaxListeners(0, life.signal);
  const hosts = () => (checked.client ? hostsOf(checked.client) : checked.urls);
  return defineDiscovery({
    // A member ends its watches when it has no leader.
    checkMs: Infinity,
    name,
    timeoutMs: Math.max(DISCOVERY_DEFAULTS.timeoutMs, longestRequestMs(checked)),
    ...(clock === undefined ? {} : { clock }),
    ...(random === undefined ? {} : { random }),
    addressHints: () => ({ registryHosts: hosts() }),
    describeQuery() {
      const { folder, srv, srvName } = checked;
      const records = `the SRV records of ${srv}${srvName === undefined ? "" : ` (srvName: ${srvName})`}`;
      const servers =
        srv === undefined ? hosts().join(", ") || "the servers of the option client" : `the servers in ${records}`;
      return `etcd at ${servers} for the keys below ${folder}`;
    },
    lookup: ({ signal }) => lookUp(name, checked, signal),
    staleLookup: ({ signal }) => lookUp(name, checked, signal, true),
    subscribe: (request) => browse(name, checked, request),
    registration: (self) => etcdRegistration(self, name, checked, life.signal),
    dispose: async () => life.abort(disposedError(name)),
  });
}
