/**
 * Keeps the states and alarms of entities and singletons in a SQLite file, for the processes of one machine.
 *
 * @packageDocumentation
 */
export { type SqliteBackendOptions, sqliteBackend } from "./backend.js";
export { sqliteAdapter } from "./description.js";
export { type SqliteStoreOptions, sqliteStore } from "./store.js";
