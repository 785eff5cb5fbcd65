/**
 * Rollcall discovery from DNS: the SRV records of a name (RFC 2782), or its addresses.
 *
 * @packageDocumentation
 */
export { dnsAdapter } from "./description.js";
export { dnsDiscovery } from "./discovery.js";
export type { DnsDiscoveryOptions } from "./options.js";
