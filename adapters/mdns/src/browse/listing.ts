import { type InstanceLike, type ServiceInstance, unreadable } from "@rollcall/core";
import { isLinkLocal, isLoopback } from "../dns/address.js";
import { nameKey } from "../dns/names.js";
import { readTxt } from "../dns/txt.js";
import type { Link } from "../net/network.js";
import type { FoundInstance } from "./service-cache.js";

/**
 * Ends the id of a worker of `node:cluster`. Core's `isWorker` also compares the address in the id with the listed one, and
 * those differ if a client hears the worker in another network.
 */
const WORKER_ID = /:\d+:worker-\d+$/;

/** The instances of one link. */
export interface LinkView {
  readonly link: Link;
  instances(): Iterable<FoundInstance>;
}

interface Candidate {
  readonly host: string;
  readonly rank: number;
}

/**
 * Merges the links' instances into one entry per name. If two names have the same host and port, only the latest is
 * kept: the process has restarted under another name. Workers that share a port are all kept. An instance without an address becomes an unreadable entry,
 * which core leaves out and reports.
 */
export function assemble(views: Iterable<LinkView>): InstanceLike[] {
  const byName = new Map<string, { readonly found: FoundInstance; readonly candidates: Candidate[] }>();
  for (const { link, instances } of [...views].map((view) => ({ link: view.link, instances: view.instances() }))) {
    for (const found of instances) {
      const key = nameKey(found.name);
      const entry = byName.getOrInsertComputed(key, () => ({ found, candidates: [] }));
      entry.candidates.push(...found.addresses.map((address) => candidate(address, link)));
    }
  }
  const byPlace = new Map<string, InstanceLike>();
  for (const { found, candidates } of byName.values()) {
    const instance = toInstance(found, candidates);
    const place = instance && !WORKER_ID.test(instance.id ?? "") ? `${instance.host} ${instance.port}` : found.name;
    if (!byPlace.has(place)) byPlace.set(place, instance ?? unreadable(withoutAddress(found)));
  }
  return [...byPlace.values()];
}

function toInstance({ srv, txt = [] }: FoundInstance, candidates: readonly Candidate[]): ServiceInstance | undefined {
  const [best] = candidates.toSorted((a, b) => a.rank - b.rank || (a.host < b.host ? -1 : 1));
  const { id, host = best?.host, metadata: texts } = readTxt(txt);
  if (srv === undefined || host === undefined) return undefined;
  const { priority, weight } = srv;
  // Most responders set both to 0 (RFC 6763 section 5).
  const metadata = priority + weight > 0 ? { priority: String(priority), weight: String(weight), ...texts } : texts;
  return {
    host,
    port: srv.port,
    ...(id ? { id } : {}),
    ...(Object.keys(metadata).length === 0 ? {} : { metadata }),
  };
}

function withoutAddress({ name, srv }: FoundInstance): string {
  const host = JSON.stringify(srv?.target);
  return `${JSON.stringify(name)} is on the host ${host}, which has no address on this network.`;
}

/**
 * Ranks an address. IPv4 comes before IPv6, because more programs listen only on IPv4. Link-local addresses come after
 * global ones, and loopback last, because it may belong to another machine. Among equals, an address in a subnet of the
 * receiving interface is preferred.
 */
function candidate(address: string, link: Link): Candidate {
  const isIPv6 = address.includes(":");
  const kind = isLoopback(address) ? 4 : (isLinkLocal(address) ? 2 : 0) + (isIPv6 ? 1 : 0);
  const host = isIPv6 && isLinkLocal(address) ? `${address}%${link.zone}` : address;
  return { host, rank: 2 * kind + (link.isLocal(address) ? 0 : 1) };
}
