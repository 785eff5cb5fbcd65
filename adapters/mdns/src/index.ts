/**
 * Rollcall discovery on the local network with multicast DNS (RFC 6762) and DNS-based service discovery (RFC 6763). It
 * needs no registry and no configuration.
 *
 * @packageDocumentation
 */
import type { Announcer, DefinedDiscovery } from "@rollcall/core";
import { createDiscovery } from "./discovery.js";
import type { MdnsDiscoveryOptions } from "./options.js";

export { mdnsAdapter } from "./description.js";
export type { MdnsDiscoveryOptions } from "./options.js";

/**
 * Finds and announces instances of a service by multicast DNS.
 *
 * Each subscription, lookup and announcement has its own sockets, one per interface and address family, and closes
 * them at its end. Fails with `UNAVAILABLE` if no interface is usable, and with `MISCONFIGURED` while those in the
 * option `interfaces` do not exist. Both are retried.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function mdnsDiscovery(options: MdnsDiscoveryOptions): DefinedDiscovery & Announcer {
  return createDiscovery(options);
}
