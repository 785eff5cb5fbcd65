/**
 * Ends a process in the order that loses no request and no state, within the grace period of its platform.
 *
 * @packageDocumentation
 */
export { type GracefulShutdown, gracefulShutdown, type ShutdownReport } from "./graceful-shutdown.js";
export type { ShutdownServer } from "./servers.js";
export type { ShutdownOptions } from "./shutdown-options.js";
