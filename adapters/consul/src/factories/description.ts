import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { invalidUrl, serversOf, urlsOf, withParts, withServers } from "@rollcall/core/adapter";
import { CONSUL_DEFAULTS } from "../options.js";
import { consulBackend } from "./backend.js";
import { consulDiscovery } from "./discovery.js";

function optionsOf(url: AdapterUrl): AdapterUrl["options"] {
  const { options, path, servers, user } = url;
  if (user && (user.password === undefined || servers.length === 0)) {
    throw invalidUrl("consul: write a token as ?token=TOKEN, and the login of a proxy as user:password@host");
  }
  const login = user ? `${encodeURIComponent(user.name)}:${encodeURIComponent(String(user.password))}@` : "";
  const urls = urlsOf(url, 8500).map((each) => each.replace("//", `//${login}`));
  return withParts({ service: path }, withServers(urls, options));
}

/** Reads `consul:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const consulAdapter: AdapterDescription = {
  schemes: ["consul"],
  examples: ["consul://127.0.0.1:8500/orders"],
  whenEmpty:
    "Consul responded, and has no instance of this service with a current check. Check the name of the service.",
  acceptsUser: true,
  optionTypes: {
    url: "list",
    tag: "repeatable",
    passingOnly: "boolean",
    tls: "group",
    lease: "group",
    client: "object",
  },
  discovery(url) {
    // Ignore the options for leases, so that the URL of a backend also works for its discovery.
    const { lease: _, ...options } = optionsOf(url);
    return consulDiscovery({ service: "", ...options });
  },
  backend: (url) => consulBackend(optionsOf(url)),
  source(url) {
    const { url: given, datacenter, partition, namespace, tag, service } = optionsOf(url);
    const server = serversOf(given ?? (process.env.CONSUL_HTTP_ADDR || CONSUL_DEFAULTS.url)).map((each) => each.trim());
    return { server, datacenter, partition, namespace, tag, service };
  },
};
