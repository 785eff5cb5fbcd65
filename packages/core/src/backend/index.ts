/**
 * Backends: all that one server can do for a cluster, as one value.
 *
 * @packageDocumentation
 */
export type { Backend, BackendContext, BackendDefaults, BackendParts, OpenBackend } from "./backend.js";
export { type BackendDefinition, defineBackend } from "./define-backend.js";
export type { SharedStore } from "./shared-store.js";
