/**
 * Rollcall with MySQL or MariaDB: discovery, leases, a store for the states and alarms of actors, and all three as a
 * backend.
 *
 * @packageDocumentation
 */
export { type MysqlBackendOptions, mysqlBackend } from "./backend.js";
export { mysqlAdapter } from "./description.js";
export { type MysqlDiscoveryOptions, mysqlDiscovery } from "./discovery.js";
export { type MysqlLeaseOptions, mysqlLease } from "./lease.js";
export type { MysqlPool } from "./server/borrowed.js";
export type { MysqlServerOptions } from "./server/options.js";
export { createTablesSql } from "./server/tables.js";
export type { MysqlTls } from "./server/url.js";
export { type MysqlStoreOptions, mysqlStore } from "./store/store.js";
