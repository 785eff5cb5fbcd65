import { addressBytes, isLinkLocal, withoutZone } from "../dns/address.js";
import type { AddressRecord, DnsRecord, NsecRecord, PtrRecord, SrvRecord, TxtRecord } from "../dns/message.js";
import { hostNameFor, SERVICE_TYPES, toLabel } from "../dns/names.js";
import type { Link } from "../net/network.js";

/** The addresses of each interface, all or only IPv4. */
export type LinkAddresses = "interface" | "interface-ipv4";

/** What to announce, independent of interface and name conflicts. */
export interface InstanceDescription {
  /** `_orders._tcp.local` */
  readonly type: string;
  /** The text that the instance's name is made of. */
  readonly label: string;
  readonly port: number;
  readonly txt: readonly Buffer[];
  /** Addresses to publish, with zones. */
  readonly addresses: readonly string[] | LinkAddresses;
  /** Replaces `addresses` on the links that are in another network. Only for an instance that listens on all addresses. */
  readonly elsewhere?: LinkAddresses;
  /** The links to announce on: a loopback address is of no use to other machines. */
  readonly scope: "all" | "loopback" | "network";
  /** TTL of SRV, A and AAAA records, in seconds. */
  readonly hostTtl: number;
  /** TTL of PTR and TXT records, in seconds. */
  readonly serviceTtl: number;
}

/** The records of one instance on one link. */
export interface OwnRecords {
  readonly pointer: PtrRecord;
  /** Entry in the list of service types, which all instances of the type share. */
  readonly typePointer: PtrRecord;
  readonly srv: SrvRecord;
  readonly txt: TxtRecord;
  readonly addresses: readonly AddressRecord[];
  /** Records that no other host may have: SRV, TXT and addresses. */
  readonly unique: readonly DnsRecord[];
  readonly all: readonly DnsRecord[];
}

/** @param attempt 1, and one more after each conflict */
export function ownRecords(description: InstanceDescription, attempt: number, link: Link): OwnRecords {
  const { type, port, hostTtl, serviceTtl } = description;
  const name = `${toLabel(description.label, attempt)}.${type}`;
  const host = hostNameFor(name);
  const pointer: PtrRecord = { type: "PTR", name: type, ttl: serviceTtl, flush: false, data: name };
  const typePointer: PtrRecord = { type: "PTR", name: SERVICE_TYPES, ttl: serviceTtl, flush: false, data: type };
  const data = { priority: 0, weight: 0, port, target: host };
  const srv: SrvRecord = { type: "SRV", name, ttl: hostTtl, flush: true, data };
  const txt: TxtRecord = { type: "TXT", name, ttl: serviceTtl, flush: true, data: description.txt };
  const addresses = addressesOn(link, description).map(
    (address): AddressRecord => ({
      type: address.includes(":") ? "AAAA" : "A",
      name: host,
      ttl: hostTtl,
      flush: true,
      data: address,
    }),
  );
  const unique = [srv, txt, ...addresses];
  return { pointer, typePointer, srv, txt, addresses, unique, all: [pointer, typePointer, ...unique] };
}

/** The NSEC record of a name: it lists the existing types, so that others are known not to exist (RFC 6762 6.1). */
export function nsecFor(name: string, { unique, srv }: OwnRecords): NsecRecord {
  const rrtypes = [...new Set(unique.filter((record) => record.name === name).map((record) => record.type))];
  return { type: "NSEC", name, ttl: srv.ttl, flush: true, data: { nextDomain: name, rrtypes } };
}

function addressesOn(link: Link, { addresses, elsewhere, scope }: InstanceDescription): string[] {
  if (scope !== "all" && link.isLoopback !== (scope === "loopback")) return [];
  if (typeof addresses === "string") return addressesOf(link, addresses);
  const isOtherNetwork = !link.isLoopback && !addresses.some((address) => link.isLocal(address));
  if (elsewhere !== undefined && isOtherNetwork) return addressesOf(link, elsewhere);
  return addresses.filter((address) => isUsableOn(link, address)).map(withoutZone);
}

function addressesOf(link: Link, which: LinkAddresses): string[] {
  return link.addresses.filter((address) => which === "interface" || !address.includes(":"));
}

/** A link-local IPv6 address is usable only on its own link. */
function isUsableOn(link: Link, address: string): boolean {
  if (addressBytes(address)?.length !== 16 || !isLinkLocal(address)) return true;
  const [, zone] = address.split("%", 2);
  return zone === undefined ? link.addresses.includes(address) : zone === link.zone;
}
