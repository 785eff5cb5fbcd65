import { isIP } from "node:net";
import type { Endpoint } from "@rollcall/core";
import {
  ADAPTER_RULES,
  type AdapterOptions,
  millisecondsRule,
  type OptionRules,
  optionRule,
  parseEndpoint,
  readOptions,
  requireOption,
} from "@rollcall/core/adapter";
import { DNS_PORT } from "./net/resolv-conf.js";
import type { Family } from "./resolve/address-book.js";
import { isDomainName } from "./wire/names.js";

/** Options of {@link dnsDiscovery}. Durations are milliseconds. */
export interface DnsDiscoveryOptions extends AdapterOptions {
  /**
   * DNS name that lists the nodes. Without `port`, the adapter reads the SRV records of a name such as
   * `_rollcall._tcp.orders.example`. With `port`, it reads the addresses of a name such as
   * `orders.default.svc.cluster.local`. A dot at the end turns off the search domains.
   */
  readonly name: string;
  /**
   * Port on which all nodes listen. If it is set, the adapter reads the addresses of the name instead of its SRV
   * records. Default: none, so the adapter reads SRV records.
   */
  readonly port?: number;
  /**
   * Addresses to list: `A` (IPv4), `AAAA` (IPv6), or `both`, also for the targets of SRV records. With `both`, a node
   * that has one of each is listed twice, which does no harm. Default `both`.
   */
  readonly type?: "A" | "AAAA" | "both";
  /**
   * Name servers to query, as IP addresses with a port if it is not 53: `10.0.0.53`, `dns://[fd00::53]:5353`. If a
   * server fails or does not respond, the adapter queries the next server. With this option, it does not read
   * `resolvConf`. Default: the servers in `resolvConf`.
   */
  readonly url?: string | readonly string[];
  /**
   * Domains that the adapter appends to the name, so that a short name such as `orders` is enough. Default: the domains
   * in `resolvConf`, or none if `url` is set.
   */
  readonly searchDomains?: readonly string[];
  /**
   * Decides whether the search domains are tried first. A name with at least this many dots is first looked up as it
   * is. Default: the value in `resolvConf`, or 1 if `url` is set.
   */
  readonly ndots?: number;
  /**
   * File that names the servers and search domains, in the format of resolv.conf(5). Each lookup reads it again.
   * Default `/etc/resolv.conf`.
   */
  readonly resolvConf?: string;
  /**
   * Whether to send all queries over TCP, which costs a connection for each query. Use it for a server that silently
   * leaves out the records that do not fit into a UDP response, as Consul does. Default: `false`, unless `resolvConf`
   * has the option `use-vc`.
   */
  readonly preferTcp?: boolean;
  /**
   * Time to wait for a response before the adapter queries the next server, or the same server again. It doubles with
   * each round, and a late response still counts. A shorter time recovers sooner from lost packets, but puts more load
   * on slow servers. Default 500.
   */
  readonly retransmitMs?: number;
  /**
   * Timeout for a lookup with all its queries. If a search domain without a response uses it up, the queries for the
   * targets of SRV records get the same time again. Default 3,000.
   */
  readonly timeoutMs?: number;
  /** Shortest time between two polls, even if the records have a shorter TTL. Default 1,000. */
  readonly minPollMs?: number;
  /**
   * Longest time between two polls, even if the records have a longer TTL. A shorter time finds new nodes sooner only
   * if you query the zone's own server, because a resolver responds from its cache. Default 30,000.
   */
  readonly maxPollMs?: number;
  /**
   * Time until the next poll after a response without a TTL, which is an empty response without an SOA record. Default
   * 5,000.
   */
  readonly pollMs?: number;
}

/** What is used for options that are not given; durations in milliseconds. */
export const DNS_DEFAULTS = Object.freeze({
  type: "both",
  resolvConf: "/etc/resolv.conf",
  retransmitMs: 500,
  timeoutMs: 3000,
  minPollMs: 1000,
  maxPollMs: 30_000,
  pollMs: 5000,
} as const);

type Defaulted = Exclude<keyof typeof DNS_DEFAULTS, "type" | "resolvConf">;

/** Options with the defaults filled in. */
export interface CheckedOptions
  extends Omit<DnsDiscoveryOptions, Defaulted | "url" | "type">,
    Readonly<Record<Defaulted, number>> {
  readonly servers?: readonly Endpoint[];
  readonly families: readonly Family[];
  readonly resolvConf: string;
}

const FAMILIES = Object.freeze({ A: ["A"], AAAA: ["AAAA"], both: ["A", "AAAA"] } as const);
const DURATION = millisecondsRule(Number.MIN_VALUE);

const RULES: OptionRules<DnsDiscoveryOptions> = {
  name: {
    what: "a name in the DNS (addresses are for @rollcall/static)",
    holds: (name) => isDomainName(name) && isIP(name) === 0,
    isRequired: true,
  },
  port: optionRule.port,
  type: optionRule.oneOf("A", "AAAA", "both"),
  url: {
    what: 'an IP address, or a list such as ["10.0.0.53", "[fd00::53]:5353"]',
    holds: (url) => toServers(url).length > 0 && !toServers(url).includes(undefined),
  },
  searchDomains: {
    what: "a list of domains",
    holds: (domains) => Array.isArray(domains) && domains.every(isDomainName),
  },
  ndots: { what: "a whole number, 0 or more", holds: (ndots) => Number.isInteger(ndots) && (ndots as number) >= 0 },
  resolvConf: { ...optionRule.text, what: "the path of a file" },
  preferTcp: optionRule.flag,
  retransmitMs: DURATION,
  timeoutMs: DURATION,
  minPollMs: DURATION,
  maxPollMs: DURATION,
  pollMs: DURATION,
  ...ADAPTER_RULES,
};

/** @throws DiscoveryError `INVALID_OPTION`, naming the option */
export function checkOptions(options: DnsDiscoveryOptions): CheckedOptions {
  const { type, url, ...others } = readOptions("dnsDiscovery", options, RULES, DNS_DEFAULTS);
  const { minPollMs, maxPollMs } = others;
  requireOption("dnsDiscovery", "minPollMs", minPollMs <= maxPollMs, `at most maxPollMs (${maxPollMs})`);
  return {
    ...others,
    families: FAMILIES[type],
    ...(url === undefined ? {} : { servers: toServers(url) as Endpoint[] }),
  };
}

function toServers(url: unknown): (Endpoint | undefined)[] {
  return [url].flat().map(toServer);
}

/** An IP address with or without a port; undefined when a text is something else. */
function toServer(text: unknown): Endpoint | undefined {
  if (typeof text !== "string") return undefined;
  try {
    const server = parseEndpoint(text.replace(/^dns:\/\//, ""), DNS_PORT);
    return isIP(server.host) === 0 ? undefined : server;
  } catch {
    return undefined;
  }
}
