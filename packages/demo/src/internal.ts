/**
 * What the packages of Rollcall share. Not for programs or plugins: any release may change it.
 *
 * @packageDocumentation
 */
export type { DemoHost } from "./demo-host.js";
export type { DemoOptions, DiscoveryName, RoomsOptions } from "./demo-options.js";
export { isAddress } from "./registry/address-form.js";
export { isRegistryName, REGISTRY_NAMES, registryKind } from "./registry/registries.js";
export { runDemo } from "./run-demo.js";
export { runRooms } from "./run-rooms.js";
export { MAX_NODES } from "./scenario/demo-processes.js";
export { LATECOMERS } from "./scenario/scenario.js";
