import { setMaxListeners } from "node:events";
import { type Announcer, type DefinedDiscovery, defineDiscovery } from "@rollcall/core";
import { DISCOVERY_DEFAULTS, SharedConnections } from "@rollcall/core/adapter";
import { hostsOf } from "./api/etcd3-members.js";
import { browse, lookUp, type Read } from "./browse.js";
import { disposedError, longestRequestMs } from "./connect.js";
import { checkOptions, type EtcdDiscoveryOptions } from "./options.js";
import { ReadConnection } from "./read-connection.js";
import { etcdRegistration } from "./registration.js";

/** A stale read must not wait for a read that waits for a leader. */
type Readers = Record<"current" | "stale", ReadConnection>;

/** Each announcement has a connection of its own anyway. */
const sharing = new SharedConnections<Readers>();

/**
 * Lists the instances of a service in etcd, and announces nodes there.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function etcdDiscovery(options: EtcdDiscoveryOptions): DefinedDiscovery & Announcer {
  const checked = checkOptions(options);
  const { auth, client, clock, keepAliveMs, random, service, srv, srvName, timeoutMs, tls, urls } = checked;
  const name = `etcd(${service})`;
  const life = new AbortController();
  setMaxListeners(0, life.signal);
  const hosts = () => (checked.client ? hostsOf(checked.client) : checked.urls);
  const key = [urls, srv, srvName, auth, tls, keepAliveMs, timeoutMs, clock];
  const share = sharing.shareFor({
    name,
    key,
    create: () => ({ current: new ReadConnection(), stale: new ReadConnection() }),
  });
  const reader =
    (kind: keyof Readers): Read =>
    (signal, ask) => {
      // The client of the application has the connections.
      const connection = client ? new ReadConnection() : share.shared()[kind];
      return share.lookUp(() => connection.read({ name, options: checked, signal, ask }));
    };
  return defineDiscovery({
    // A member ends its watches when it has no leader.
    checkMs: Infinity,
    name,
    // A lookup may try a shared connection before it tries each member.
    timeoutMs: Math.max(DISCOVERY_DEFAULTS.timeoutMs, longestRequestMs(checked) + (client ? 0 : timeoutMs)),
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
    lookup: ({ signal }) => lookUp(reader("current"), checked, signal),
    staleLookup: ({ signal }) => lookUp(reader("stale"), checked, signal, true),
    subscribe: (request) => browse(reader("current"), checked, request),
    registration: (self) => etcdRegistration(self, name, checked, life.signal),
    dispose() {
      life.abort(disposedError(name));
      return share.close();
    },
  });
}
