import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { withParts, withServers } from "@rollcall/core/adapter";
import { createDiscovery } from "./discovery.js";

function optionsOf({ servers, path, options }: AdapterUrl): AdapterUrl["options"] & { name: string } {
  const [name = "", port] = path.split(/:(.*)/s);
  return {
    name,
    ...withParts({ name, port: port === undefined ? undefined : Number(port) }, withServers(servers, options)),
  };
}

/** Reads `dns:` URLs, for `discoveryFromUrl` and the command line. */
export const dnsAdapter: AdapterDescription = {
  schemes: ["dns"],
  examples: ["dns:_rollcall._tcp.orders.example", "dns:orders.example:7000"],
  whenEmpty: "The server responded, and the name does not exist or has no records of this kind.",
  optionTypes: {
    url: "list",
    searchDomains: "list",
    port: "number",
    ndots: "number",
    preferTcp: "boolean",
  },
  discovery: (url) => createDiscovery(optionsOf(url)),
  source(url) {
    const { url: given, name } = optionsOf(url);
    return { server: given ?? "(of the system)", name };
  },
};
