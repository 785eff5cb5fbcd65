/**
 * Stores: a database keeps the states and alarms of entities and singletons.
 *
 * @packageDocumentation
 */
export { type DefinedStore, defineStore, STORE_DEFAULTS, type StoreDefinition } from "./define-store.js";
export type {
  DueAlarm,
  DueQuery,
  KeysQuery,
  LoadRequest,
  RecordId,
  RecordWrite,
  Store,
  StoredAlarm,
  StoredRecord,
  StoreRequest,
  WriteResult,
} from "./store.js";
