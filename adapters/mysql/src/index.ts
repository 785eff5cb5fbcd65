/**
 * Rollcall with MySQL or MariaDB: discovery, leases, a store for the states and alarms of actors, and all three as a
 * backend.
 *
 * @packageDocumentation
 */
export { type MysqlBackendOptions, mysqlBackend } from "./backend.js";
export { mysqlAdapter } from "./description.js";
export { MYSQL_DEFAULTS, type MysqlDiscoveryOptions, mysqlDiscovery } from "./discovery.js";
export { MYSQL_LEASE_DEFAULTS, type MysqlLeaseOptions, mysqlLease } from "./lease.js";
export type { MysqlServerOptions } from "./server/options.js";
export type { MysqlPool } from "./server/sources.js";
export { createTablesSql } from "./server/tables.js";
export type { MysqlTls } from "./server/url.js";
export { MYSQL_STORE_DEFAULTS, type MysqlStoreOptions, mysqlStore } from "./store/store.js";
