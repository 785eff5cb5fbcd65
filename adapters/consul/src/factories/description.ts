import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { serversOf, urlsOf, withParts, withServers } from "@rollcall/core/adapter";
import { CONSUL_DEFAULTS } from "../options.js";
import { consulBackend } from "./backend.js";
import { consulDiscovery } from "./discovery.js";

function optionsOf(url: AdapterUrl): AdapterUrl["options"] {
  return withParts({ service: url.path }, withServers(urlsOf(url, 8500), url.options));
}

/** Reads `consul:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const consulAdapter: AdapterDescription = {
  schemes: ["consul"],
  examples: ["consul://127.0.0.1:8500/orders"],
  whenEmpty: "Consul responded, and has no instance of this service that passes its checks.",
  optionTypes: {
    url: "list",
    tag: "repeatable",
    passingOnly: "boolean",
    tls: "group",
    lease: "group",
    client: "object",
  },
  discovery(url) {
    // The URL of a backend names its discovery, too.
    const { lease: _, ...options } = optionsOf(url);
    return consulDiscovery({ service: "", ...options });
  },
  backend: (url) => consulBackend(optionsOf(url)),
  source(url) {
    const { url: given, datacenter, partition, namespace, tag, service } = optionsOf(url);
    const server = serversOf(given ?? (process.env.CONSUL_HTTP_ADDR || CONSUL_DEFAULTS.url));
    return { server, datacenter, partition, namespace, tag, service };
  },
};
