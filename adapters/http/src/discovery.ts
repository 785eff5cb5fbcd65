import { type DefinedDiscovery, defineDiscovery } from "@rollcall/core";
import { shownUrl } from "@rollcall/core/adapter";
import { ListReader } from "./list-reader.js";
import { type HttpDiscoveryOptions, readHttpOptions } from "./options.js";
import { proxyFor } from "./proxy.js";

/**
 * Polls a URL for the listing. It cannot announce.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option; `MISCONFIGURED` for an invalid proxy variable
 */
export function httpDiscovery(given: HttpDiscoveryOptions): DefinedDiscovery {
  const options = readHttpOptions(given);
  const { clock, defaultPort, pollMs, random, socketPath, timeoutMs, url } = options;
  const proxy = socketPath === undefined ? proxyFor(url) : undefined;
  // Errors show the name, so it includes the proxy, and leaves out the credentials and the query.
  const where =
    socketPath === undefined ? shownUrl(url.origin + url.pathname).replace(/^\w+:\/\//, "") : socketPath + url.pathname;
  const name = `http(${where}${proxy ? ` through the proxy ${proxy.url.host}` : ""})`;
  const reader = new ListReader(name, options, proxy);
  return defineDiscovery({
    name,
    pollMs,
    timeoutMs,
    ...(defaultPort && { defaultPort }),
    ...(clock && { clock }),
    ...(random && { random }),
    describeQuery() {
      const resource = `${shownUrl(url.origin + url.pathname)}${url.search && " (its query is not shown)"}`;
      const socket = socketPath === undefined ? "" : ` through the socket ${socketPath}`;
      const route = proxy ? ` through the proxy ${proxy.url.host}` : socket;
      return `${resource}${route} for a list of nodes${defaultPort ? `, with the default port ${defaultPort}` : ""}`;
    },
    lookup: (request) => reader.read(request),
    addressHints: () => (socketPath === undefined ? { registryHosts: [(proxy?.url ?? url).host] } : {}),
  });
}
