/**
 * Rollcall discovery from any URL that lists nodes: in Prometheus' `http_sd` format, or any other.
 *
 * @packageDocumentation
 */
import { type AdapterDescription, type DefinedDiscovery, defineDiscovery } from "@rollcall/core";
import { shownUrl } from "@rollcall/core/adapter";
import { describeAdapter } from "./description.js";
import { ListReader } from "./list-reader.js";
import { type HttpDiscoveryOptions, readHttpOptions } from "./options.js";
import { proxyFor } from "./proxy.js";

export type { HttpDiscoveryOptions, HttpHeaders } from "./options.js";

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

/** Reads `http:` URLs, for `discoveryFromUrl` and the command line. */
export const httpAdapter: AdapterDescription = describeAdapter(httpDiscovery);
