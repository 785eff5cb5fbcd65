/**
 * Rollcall discovery from any URL that lists nodes: in Prometheus' `http_sd` format, or any other.
 *
 * @packageDocumentation
 */
import { type DefinedDiscovery, defineDiscovery } from "@rollcall/core";
import { ListReader } from "./list-reader.js";
import { type HttpDiscoveryOptions, readHttpOptions } from "./options.js";

export { HTTP_DEFAULTS, type HttpDiscoveryOptions, type HttpHeaders } from "./options.js";

/**
 * Polls a URL for the listing. It cannot announce.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option
 */
export function httpDiscovery(given: HttpDiscoveryOptions): DefinedDiscovery {
  const options = readHttpOptions(given);
  const { clock, defaultPort, pollMs, random, socketPath, timeoutMs, url } = options;
  // Without credentials and query, which can be secret.
  const name = `http(${socketPath ?? url.host}${url.pathname})`;
  const reader = new ListReader(name, options);
  return defineDiscovery({
    name,
    pollMs,
    timeoutMs,
    ...(defaultPort && { defaultPort }),
    ...(clock && { clock }),
    ...(random && { random }),
    lookup: ({ signal }) => reader.read(signal),
    addressHints: () => (socketPath === undefined ? { registryHosts: [url.host] } : {}),
  });
}
