import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { serversOf, urlsOf, withParts, withServers } from "@rollcall/core/adapter";
import { etcdBackend } from "./backend.js";
import { etcdDiscovery } from "./discovery.js";
import { ETCD_DEFAULTS } from "./options.js";
import { warnOfPlainText } from "./url-parts.js";

function optionsOf(url: AdapterUrl): AdapterUrl["options"] {
  const { path, user, options } = url;
  if (url.servers.length > 0 && !("tls" in options)) warnOfPlainText();
  const auth = user && { username: user.name, password: user.password };
  return withParts({ service: path, auth }, withServers(urlsOf(url, 2379), options));
}

/** Reads `etcd:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const etcdAdapter: AdapterDescription = {
  schemes: ["etcd"],
  examples: ["etcd://10.0.0.7:2379,10.0.0.8:2379/orders"],
  whenEmpty: "etcd responded, and has no key for this service below the prefix.",
  optionTypes: {
    url: "list",
    useNamespace: "boolean",
    grpcNaming: "boolean",
    tls: "group",
    lease: "group",
    client: "object",
  },
  acceptsUser: true,
  discovery(url) {
    // Ignore the options for leases, so that the URL of a backend also works for its discovery.
    const { lease: _, ...options } = optionsOf(url);
    return etcdDiscovery({ service: "", ...options });
  },
  backend: (url) => etcdBackend(optionsOf(url)),
  source(url) {
    const { url: given, srv, prefix = ETCD_DEFAULTS.prefix, service, folder } = optionsOf(url);
    const server = srv === undefined ? serversOf(given ?? ETCD_DEFAULTS.url) : `(SRV records of ${srv})`;
    return folder === undefined ? { server, prefix, service } : { server, folder };
  },
};
