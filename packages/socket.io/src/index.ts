/**
 * An adapter that connects the Socket.IO servers of a Rollcall cluster.
 *
 * @packageDocumentation
 */
export { type EmitterEvents, type RollcallEmitter, type RollcallEmitterOptions, rollcallEmitter } from "./emitter.js";
export { type RollcallAdapter, type RollcallAdapterOptions, rollcallAdapter } from "./rollcall-adapter.js";
