import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import {
  type DefinedDiscovery,
  DiscoveryError,
  defineDiscovery,
  type Endpoint,
  formatEndpoint,
  type SessionRequest,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import { canonicalHost } from "@rollcall/core/adapter";
import { type Transport, tcpExchange, udpExchange } from "./net/exchange.js";
import { type ResolverConfig, readResolvConf } from "./net/resolv-conf.js";
import { type CheckedOptions, checkOptions, DNS_DEFAULTS, type DnsDiscoveryOptions } from "./options.js";
import { AddressBook } from "./resolve/address-book.js";
import { type Deadline, withDeadline } from "./resolve/ask.js";
import { QueryError } from "./resolve/failures.js";
import { listAddresses, listServices, type Problem } from "./resolve/listing.js";

const FILE = process.platform === "win32" ? `${process.env.SystemRoot}\\System32\\drivers\\etc\\hosts` : "/etc/hosts";

type Report = SessionRequest["report"];

const SOCKETS: Transport = Object.freeze({ udp: udpExchange, tcp: tcpExchange });
/** Added to core's timeout, so that the adapter's timeout comes first. Its error names the silent server. */
const CORE_GRACE_MS = 500;

/**
 * Lists what the DNS has: with `{ name }` the SRV records, whose priority, weight and target are in the metadata; with
 * `{ name, port }` the addresses. It cannot announce.
 *
 * A subscription queries again when the shortest TTL has passed, and keeps no socket open in between. A name that does
 * not exist is an empty listing. Fails with `TIMED_OUT` if no server answers, `UNAVAILABLE` if none can, `FORBIDDEN` if
 * they refuse, and `INVALID_RESPONSE` if the answers are invalid. All of these are retried.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function dnsDiscovery(options: DnsDiscoveryOptions): DefinedDiscovery {
  return createDiscovery(options);
}

/** @param transport replaced in tests */
export function createDiscovery(options: DnsDiscoveryOptions, transport: Transport = SOCKETS): DefinedDiscovery {
  const checked = checkOptions(options);
  const {
    port,
    families,
    timeoutMs,
    retransmitMs,
    minPollMs,
    maxPollMs,
    pollMs,
    clock = systemClock,
    random = systemRandom,
  } = checked;
  const name = `dns(${checked.name}${port === undefined ? "" : `:${port}`})`;
  const book = new AddressBook(clock);
  const problems = new Problems(name);

  let first: number | undefined;
  /** Begins at a random server, so that nodes which start together do not all query the same one. */
  const rotated = (servers: readonly Endpoint[]) => {
    first = first === undefined ? Math.floor(random() * servers.length) : (first + 1) % servers.length;
    return [...servers.slice(first), ...servers.slice(0, first)];
  };
  const find = ({ servers, preferTcp, rotate, ...where }: ResolverConfig, deadline: Deadline, signal: AbortSignal) => {
    const asking = {
      transport,
      preferTcp,
      servers: rotate ? rotated(servers) : [...servers],
      withoutEdns: new Set<Endpoint>(),
      retransmitMs,
      clock,
      deadline,
    };
    const what = { name: checked.name, families, where, asking, signal };
    return port === undefined ? listServices(what, book) : listAddresses(what, port, book);
  };
  // Only a fallback for DNS: a container's hosts file can map the service's name to just its own address.
  const fromHostsFile = () =>
    port === undefined || checked.servers
      ? []
      : hostsFileAddresses(checked.name, families).map((host) => ({ host, port }));
  return defineDiscovery({
    name,
    clock,
    minPollMs,
    maxPollMs,
    pollMs,
    // The targets of SRV records can have a deadline of their own.
    timeoutMs: (port === undefined ? 2 : 1) * timeoutMs + CORE_GRACE_MS,
    random,
    describeQuery: () => describeQuery(checked),
    async lookup({ signal, report }) {
      const config = await resolverConfigOf(checked, name);
      try {
        const found = await withDeadline(timeoutMs, clock, signal, (deadline) => find(config, deadline, signal));
        problems.tell(report, found.problems);
        const instances = found.instances.length > 0 ? found.instances : fromHostsFile();
        return { instances, ...(found.ttl === undefined ? {} : { ttlMs: found.ttl * 1000 }) };
      } catch (error) {
        if (!(error instanceof QueryError)) throw error;
        const { code, message, cause = error } = error;
        // A refusing server may be about to start, and a retry costs only a datagram.
        throw new DiscoveryError(code, `${name}: ${message}.`, { adapter: name, retryable: true, cause });
      }
    },
  });
}

function describeQuery({ families, name, ndots, port, resolvConf, searchDomains, servers }: CheckedOptions): string {
  const configured = resolvConf === DNS_DEFAULTS.resolvConf ? "of this machine" : `in ${resolvConf}`;
  const asked = servers?.map(formatEndpoint).join(", ") ?? `the DNS servers ${configured}`;
  const details = [
    ...(searchDomains === undefined ? [] : [`search domains: ${searchDomains.join(", ") || "none"}`]),
    ...(ndots === undefined ? [] : [`ndots: ${ndots}`]),
    ...(families.length > 1 ? [] : [`type: ${families[0]}`]),
  ];
  const resolver = details.length === 0 ? asked : `${asked} (${details.join("; ")})`;
  return port === undefined
    ? `${resolver} for the SRV records of ${name}, because the option port is not set`
    : `${resolver} for the addresses of ${name}, and adds the port ${port}`;
}

async function resolverConfigOf(options: CheckedOptions, name: string): Promise<ResolverConfig> {
  const { servers, searchDomains, ndots, preferTcp, resolvConf } = options;
  const configured: ResolverConfig = servers
    ? { servers, searchDomains: [], ndots: 1, preferTcp: false }
    : await readResolvConf(resolvConf, name);
  return {
    ...configured,
    searchDomains: searchDomains ?? configured.searchDomains,
    ndots: ndots ?? configured.ndots,
    preferTcp: preferTcp ?? configured.preferTcp,
  };
}

/** Reports a lasting problem to each subscriber once, not with every poll. */
class Problems {
  readonly #told = new WeakMap<Report, ReadonlySet<string>>();
  readonly #adapter: string;

  constructor(adapter: string) {
    this.#adapter = adapter;
  }

  /** @param problems all current ones */
  tell(report: Report, problems: readonly Problem[]): void {
    const told = this.#told.get(report);
    for (const { code, message } of problems) {
      if (told?.has(message)) continue;
      report(new DiscoveryError(code, `${this.#adapter}: ${message}.`, { adapter: this.#adapter }));
    }
    this.#told.set(report, new Set(problems.map(({ message }) => message)));
  }
}

/** The addresses of a name in the hosts file of this machine, see hosts(5). */
function hostsFileAddresses(name: string, types: readonly string[]): string[] {
  const wanted = canonicalHost(name);
  const text = read().toLowerCase();
  // Files that block advertising have a hundred thousand lines.
  const lines = text.includes(wanted) ? text.split(/\r\n|\n|\r/).filter((line) => line.includes(wanted)) : [];
  return lines.flatMap((line) => {
    const [address = "", ...names] = line.replace(/#.*/, "").trim().split(/\s+/);
    const type = { 4: "A", 6: "AAAA" }[isIP(address)] ?? "";
    return types.includes(type) && names.map(canonicalHost).includes(wanted) ? address : [];
  });
}

function read(): string {
  try {
    return readFileSync(FILE, "utf8");
  } catch {
    // The system's resolver also does without a file that it cannot read.
    return "";
  }
}
