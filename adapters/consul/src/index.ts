/**
 * Rollcall discovery with Consul: listings by blocking queries on the health endpoint, and registrations with an agent.
 *
 * @packageDocumentation
 */

export { type ConsulBackendOptions, consulBackend } from "./factories/backend.js";
export { consulAdapter } from "./factories/description.js";
export { consulDiscovery } from "./factories/discovery.js";
export { consulLease } from "./lease.js";
export type { ConsulClient, ConsulDiscoveryOptions, ConsulLeaseOptions, ConsulTlsOptions } from "./options.js";
export type { WithServers } from "./servers.js";
