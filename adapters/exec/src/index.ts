/**
 * Rollcall discovery from the output of a program: go-discover, the command line of a cloud, Tailscale, or a script.
 *
 * @packageDocumentation
 */
export { execAdapter } from "./description.js";
export { execDiscovery } from "./discovery.js";
export type { ExecDiscoveryOptions } from "./options.js";
