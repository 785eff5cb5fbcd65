/**
 * Rollcall discovery with PostgreSQL: a row for each instance, and a notification for each change. Also leases,
 * and a store for the states and alarms of actors.
 *
 * @packageDocumentation
 */
export { type PostgresBackendOptions, postgresBackend } from "./backend/backend.js";
export { postgresAdapter } from "./backend/description.js";
export { postgresDiscovery } from "./discovery.js";
export { type PostgresLeaseOptions, postgresLease } from "./lease.js";
export type { PostgresDiscoveryOptions } from "./options.js";
export type { PostgresClient } from "./server/options.js";
export { createLeaseTableSql, createTableSql, type PostgresTable } from "./server/table.js";
export { type PostgresStoreOptions, postgresStore } from "./store/store.js";
export { createStoreTablesSql, type PostgresStoreTables } from "./store/tables.js";
export type { PostgresTls } from "./url/encryption.js";
