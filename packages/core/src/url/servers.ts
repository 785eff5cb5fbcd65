import { formatEndpoint, parseEndpoint } from "../contract/endpoint.js";
import { shownUrl } from "../text/secrets.js";
import type { AdapterUrl } from "./adapter-description.js";

/** The servers as `host:port`. @throws DiscoveryError `INVALID_ENDPOINT` */
export function endpointsOf({ servers }: AdapterUrl, defaultPort: number): string[] {
  return servers.map((server) => formatEndpoint(parseEndpoint(server, defaultPort)));
}

/** The servers as URLs: `https` if there are options for TLS. @throws DiscoveryError `INVALID_ENDPOINT` */
export function urlsOf(url: AdapterUrl, defaultPort: number): string[] {
  const scheme = url.options.tls === undefined ? "http" : "https";
  return endpointsOf(url, defaultPort).map((endpoint) => `${scheme}://${endpoint}`);
}

/** For adapters whose `url` is a list. The option, under any of its names, wins over the servers before the path. */
export function withServers(servers: readonly string[], options: AdapterUrl["options"]): AdapterUrl["options"] {
  if (typeof options.url === "string") return { ...options, url: options.url.split(",") };
  return servers.length === 0 || (options.urls ?? options.servers) !== undefined
    ? options
    : { url: servers, ...options };
}

/** One URL or several, without users and queries. */
export function serversOf(urls: unknown): string[] {
  return [urls].flat().map((url) => shownUrl(String(url)));
}
