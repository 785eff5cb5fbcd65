/**
 * Rollcall discovery on the local network with multicast DNS (RFC 6762) and DNS-based service discovery (RFC 6763). It
 * needs no registry and no configuration.
 *
 * @packageDocumentation
 */
export { mdnsAdapter } from "./description.js";
export { mdnsDiscovery } from "./discovery.js";
export type { MdnsDiscoveryOptions } from "./options.js";
