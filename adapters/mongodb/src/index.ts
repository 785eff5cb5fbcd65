/**
 * Rollcall discovery with MongoDB: a document for each instance. Also leases, a store for the states and alarms of
 * actors, and a backend with all three.
 *
 * @packageDocumentation
 */
export { type MongodbBackendOptions, mongodbBackend } from "./backend.js";
export type { MongodbClient, MongodbOptions } from "./client/options.js";
export { mongodbAdapter } from "./description.js";
export { type MongodbDiscoveryOptions, mongodbDiscovery } from "./discovery.js";
export { type MongodbLeaseOptions, mongodbLease } from "./lease.js";
export { type MongodbStoreOptions, mongodbStore } from "./store/store.js";
