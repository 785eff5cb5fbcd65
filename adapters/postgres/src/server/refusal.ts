import { DiscoveryError } from "@rollcall/core";
import type { Server } from "./server.js";

/** The error for a setup that the adapter refuses. @param what the cause and the remedy, without a final period */
export function misconfigured({ address, name }: Server, what: string): DiscoveryError {
  return new DiscoveryError("MISCONFIGURED", `${name}: ${address}: ${what}.`, { adapter: name });
}
