import type { RegistryName } from "./registry/registries.js";

export type DiscoveryName = "mdns" | "file" | RegistryName;

export interface DemoOptions {
  readonly nodes: number;
  /** Default: mDNS, or a file if multicast does not work. */
  readonly discovery: DiscoveryName | undefined;
  /** The address of a running registry. Default: the demo starts one. */
  readonly url: string | undefined;
  readonly keep: boolean;
  readonly json: boolean;
  readonly stepTimeoutMs: number;
}

/** Options of `rollcall demo rooms`. */
export interface RoomsOptions {
  readonly json: boolean;
  /** The time between a restart and a kill. */
  readonly pauseMs: number;
  readonly stepTimeoutMs: number;
}
