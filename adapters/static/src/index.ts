/**
 * Rollcall discovery without a registry: from a list in the program, a watched file, or an environment variable.
 *
 * @packageDocumentation
 */
export { staticAdapter } from "./description.js";
export { staticDiscovery } from "./discovery.js";
export type { StaticEnvOptions, StaticFileOptions, StaticListOptions } from "./options.js";
