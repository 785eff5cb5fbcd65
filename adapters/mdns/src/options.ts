import {
  ADAPTER_RULES,
  type AdapterOptions,
  DAY_MS,
  type OptionRule,
  type OptionRules,
  optionRule,
  readOptions,
} from "@rollcall/core/adapter";
import { isServiceName } from "./dns/names.js";

/** Options of {@link mdnsDiscovery}. Durations are milliseconds. */
export interface MdnsDiscoveryOptions extends AdapterOptions {
  /**
   * Name under which the nodes find each other, the same on all nodes of a system. It has 1 to 15 letters, digits and
   * hyphens (RFC 6335). On the network, `orders-cluster` appears as `_orders-cluster._tcp.local`.
   */
  readonly service: string;
  /**
   * Network interfaces on which the adapter finds and announces nodes. Give names such as `eth0`, which cover IPv4 and
   * IPv6, or addresses. A named interface may appear later. Without this option, a node with a loopback address is
   * announced only on its own machine. Default: all interfaces.
   */
  readonly interfaces?: readonly string[];
  /**
   * UDP port for multicast DNS, which the adapter shares with other programs. Nodes with different values do not find
   * each other. Default 5353.
   */
  readonly port?: number;
  /**
   * Name of the announced instance, as service browsers show it. Dots become hyphens, and a number is added if the name
   * is taken. Default: the id of the instance, or else the name of the machine and the port.
   */
  readonly instanceName?: string;
  /**
   * Longest time for which a crashed process stays listed: the TTL of its SRV and address records. A shorter time
   * causes more queries, because the other nodes query again after 80 % of it. It has to be whole seconds, and at least
   * 2,000. Default 120,000 (as in RFC 6762).
   */
  readonly hostTtlMs?: number;
  /**
   * Time for which service browsers that show only names keep a crashed process: the TTL of its PTR and TXT records. A
   * long time does no harm to a cluster, because these records alone do not list an instance. It has to be whole
   * seconds. Default 4,500,000 (75 minutes).
   */
  readonly serviceTtlMs?: number;
  /**
   * Time for which a lookup collects responses. A subscription without any response gives an empty listing after this
   * time. A shorter time may miss instances, because a query can get lost, and a response can be held back for a
   * second. It has to be below 3,000, the timeout of a lookup. Default 1,500.
   */
  readonly firstListingMs?: number;
  /**
   * Time for which a subscription waits for a further instance before it gives its first listing. Most responses arrive
   * within 120 ms, and later ones are in the next listing. With 0, the first instance is listed at once. Default 120.
   */
  readonly settleMs?: number;
  /** Interval between checks for added and removed network interfaces. Default 5,000. */
  readonly interfacePollMs?: number;
  /** Maximum number of instances per network interface. Further instances are left out and reported. Default 4,096. */
  readonly maxInstances?: number;
}

/** What is used for options that are not given. */
export const MDNS_DEFAULTS = Object.freeze({
  port: 5353,
  hostTtlMs: 120_000,
  serviceTtlMs: 4_500_000,
  firstListingMs: 1500,
  settleMs: 120,
  interfacePollMs: 5000,
  maxInstances: 4096,
});

type Defaulted = keyof typeof MDNS_DEFAULTS;
/** Options with the defaults filled in. */
export type CheckedOptions = Omit<MdnsDiscoveryOptions, Defaulted> & { readonly [Name in Defaulted]: number };

/** As long as a lookup may take (core's default), so that an empty one is a response and not a timeout. */
const LOOKUP_MS = 3000;
const WHOLE_SECONDS: OptionRule = {
  what: `whole seconds in milliseconds from 2000 to ${DAY_MS}, such as 120000`,
  holds: (value) => optionRule.between(2000, DAY_MS).holds(value) && (value as number) % 1000 === 0,
};

const RULES: OptionRules<MdnsDiscoveryOptions> = {
  service: {
    what: "1 to 15 letters, digits and single hyphens with at least one letter",
    holds: isServiceName,
    isRequired: true,
  },
  interfaces: {
    what: 'a list of interface names or addresses, such as ["eth0"]',
    holds: (value) => Array.isArray(value) && value.length > 0 && value.every(optionRule.text.holds),
  },
  port: optionRule.port,
  instanceName: optionRule.text,
  hostTtlMs: WHOLE_SECONDS,
  serviceTtlMs: WHOLE_SECONDS,
  firstListingMs: optionRule.between(1, LOOKUP_MS - 1),
  settleMs: optionRule.between(0, LOOKUP_MS - 1),
  interfacePollMs: optionRule.between(1, DAY_MS),
  maxInstances: optionRule.between(1, 1_000_000),
  ...ADAPTER_RULES,
};

/** @throws DiscoveryError `INVALID_OPTION`, naming the option */
export function checkOptions(options: MdnsDiscoveryOptions): CheckedOptions {
  return readOptions("mdnsDiscovery", options, RULES, MDNS_DEFAULTS);
}
