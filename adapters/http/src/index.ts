/**
 * Rollcall discovery from any URL that lists nodes: in Prometheus' `http_sd` format, or any other.
 *
 * @packageDocumentation
 */
export { httpAdapter } from "./description.js";
export { httpDiscovery } from "./discovery.js";
export type { HttpDiscoveryOptions, HttpHeaders } from "./options.js";
