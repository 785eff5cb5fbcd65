/**
 * Rollcall discovery from DNS: the SRV records of a name (RFC 2782), or its addresses.
 *
 * @packageDocumentation
 */
import type { DefinedDiscovery } from "@rollcall/core";
import { createDiscovery } from "./discovery.js";
import type { DnsDiscoveryOptions } from "./options.js";

export { dnsAdapter } from "./description.js";
export type { DnsDiscoveryOptions } from "./options.js";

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
