import { getServers } from "node:dns";
import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { DiscoveryError, type Endpoint } from "@rollcall/core";
import { decodeText, parseEndpoint } from "@rollcall/core/adapter";
import { isDomainName, type Search } from "../wire/names.js";

export const DNS_PORT = 53;

/** The name servers, and the rules for search domains. */
export interface ResolverConfig extends Search {
  /** IP addresses and ports, in order of preference. */
  readonly servers: readonly Endpoint[];
  /** Whether to use TCP for every query. */
  readonly preferTcp: boolean;
  /** Whether the servers take turns at being queried first. */
  readonly rotate?: boolean;
}

/** The defaults of resolv.conf(5). */
const DEFAULTS: ResolverConfig = Object.freeze({
  servers: Object.freeze([{ host: "127.0.0.1", port: DNS_PORT }]),
  searchDomains: Object.freeze([]),
  ndots: 1,
  preferTcp: false,
});

/**
 * Reads a file such as `/etc/resolv.conf`. If it does not exist, as on Windows, the servers are those of Node.js.
 *
 * @throws DiscoveryError `MISCONFIGURED`, naming the file
 */
export async function readResolvConf(file: string, name: string): Promise<ResolverConfig> {
  try {
    return parseResolvConf(inThisProcess(decodeText(await readFile(file))));
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT") return { ...DEFAULTS, servers: getServers().map((text) => parseEndpoint(text, DNS_PORT)) };
    const what = `${name}: cannot read ${file} (${message}); set the option resolvConf or url.`;
    throw new DiscoveryError("MISCONFIGURED", what, { adapter: name, retryable: true, cause });
  }
}

/**
 * Adds what resolv.conf(5) takes from the process: the domain of the host name, unless the file has one, and the
 * variables `LOCALDOMAIN` and `RES_OPTIONS`.
 */
function inThisProcess(text: string): string {
  const { LOCALDOMAIN, RES_OPTIONS } = process.env;
  const [, domain] = /^[^.]*\.(.+)$/.exec(hostname()) ?? [];
  const [before, after] = [domain, LOCALDOMAIN].map((domains) => (domains ? `search ${domains}\n` : ""));
  return `${before}${text}\n${after}${RES_OPTIONS ? `options ${RES_OPTIONS}` : ""}`;
}

/**
 * Parses nameserver, search, domain, and the options attempts, ndots, no-tld-query, rotate and use-vc of resolv.conf(5).
 *
 * @throws Error if there are name servers, but none with an IP address
 */
export function parseResolvConf(text: string): ResolverConfig {
  const servers: Endpoint[] = [];
  const unreadable: string[] = [];
  const configured: { -readonly [Key in keyof ResolverConfig]?: ResolverConfig[Key] } = {};
  for (const line of text.split(/\r\n|\n|\r/)) {
    const [keyword, ...words] = line
      .replace(/[#;].*/, "")
      .trim()
      .split(/\s+/);
    switch (keyword) {
      case "nameserver":
        if (isIP(words[0]?.replace(/%.*/s, "") ?? "") > 0) servers.push({ host: words[0] as string, port: DNS_PORT });
        else unreadable.push(JSON.stringify(words.join(" ")));
        break;
      // The last of the two keywords counts.
      case "domain":
      case "search":
        configured.searchDomains = words.filter((word) => word === "." || isDomainName(word));
        break;
      case "options":
        for (const option of words) {
          const [, dots] = /^ndots:(\d+)$/.exec(option) ?? [];
          if (dots !== undefined) configured.ndots = Math.min(15, Number(dots));
          const [, attempts] = /^attempts:(\d+)$/.exec(option) ?? [];
          if (attempts !== undefined) configured.attempts = Math.min(5, Number(attempts));
          if (option === "rotate") configured.rotate = true;
          if (option === "no-tld-query") configured.noTldQuery = true;
          if (option === "use-vc") configured.preferTcp = true;
        }
    }
  }
  if (servers.length === 0 && unreadable.length > 0)
    throw new Error(`a nameserver must be an IP address, not ${unreadable.join(" or ")}`);
  return { ...DEFAULTS, ...configured, ...(servers.length > 0 ? { servers } : {}) };
}
