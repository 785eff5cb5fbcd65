import { formatEndpoint, parseEndpoint } from "../contract/endpoint.js";
import { shownUrl } from "../text/url-secrets.js";
import type { AdapterUrl } from "./adapter-description.js";
import { invalidUrl } from "./url-text.js";

/** The servers as `host:port`. @throws DiscoveryError `INVALID_ENDPOINT` */
export function endpointsOf({ servers }: AdapterUrl, defaultPort: number): string[] {
  return servers.map((server) => formatEndpoint(parseEndpoint(server, defaultPort)));
}

/** The servers as URLs: `https` if there are options for TLS. @throws DiscoveryError `INVALID_ENDPOINT` */
export function urlsOf(url: AdapterUrl, defaultPort: number): string[] {
  const scheme = url.options.tls === undefined ? "http" : "https";
  return endpointsOf(url, defaultPort).map((endpoint) => `${scheme}://${endpoint}`);
}

/**
 * Adds the options that come from other parts of a URL, such as the service in its path, to its parameters. Parts that are
 * undefined or empty strings are left out.
 *
 * @throws DiscoveryError `INVALID_OPTION` if a parameter contradicts a part
 */
export function withParts(parts: AdapterUrl["options"], options: AdapterUrl["options"]): AdapterUrl["options"] {
  const isGroup = (value: unknown): value is AdapterUrl["options"] =>
    typeof value === "object" && !Array.isArray(value);
  const all = { ...options };
  for (const [name, part] of Object.entries(parts)) {
    const option = options[name];
    if (part === undefined || part === "") continue;
    if (isGroup(part) && isGroup(option)) all[name] = withParts(part, option);
    else if (option === undefined || String(option) === String(part)) all[name] = part;
    else throw invalidUrl(`the option ${name} contradicts what the URL says before its parameters; remove one`);
  }
  return all;
}

/** For adapters whose `url` is a list. @throws DiscoveryError `INVALID_OPTION` if a parameter names other servers */
export function withServers(servers: readonly string[], options: AdapterUrl["options"]): AdapterUrl["options"] {
  const given = typeof options.url === "string" ? { ...options, url: options.url.split(",") } : options;
  return servers.length === 0 ? given : withParts({ url: servers }, given);
}

/** One URL or several, without users and queries. */
export function serversOf(urls: unknown): string[] {
  return [urls].flat().map((url) => shownUrl(String(url)));
}
