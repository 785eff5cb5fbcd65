// with-backend: export { type MyRegistryBackendOptions, myRegistryBackend } from "./backend.js";
export { myRegistryAdapter } from "./description.js";
export { type MyRegistryDiscoveryOptions, myRegistryDiscovery } from "./discovery.js";
// with-backend: export { type MyRegistryLeaseOptions, myRegistryLease } from "./lease.js";
